package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import dev.rafthttp.Dialect;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecar.fixture.SidecarPair;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.sidecar.peers.NodePeer;
import dev.rafthttp.testkit.RawConnection;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Verifies that messages waiting for a stalled node occupy no threads and block no other requests. */
class StalledNodeIT extends SidecarPair {
    private static final int PEERS = 32;
    private static final int POSTS = 300;

    /** The node queue's message limit per peer and lane. */
    private static final int CAPACITY = 4096;

    private static MemberId peer(int number) {
        return new MemberId(0x100 + number);
    }

    private TestNode startWithStalledNode() throws Exception {
        URI unreachable = Sidecars.freeUrl();
        List<NodePeer> peers = LongStream.rangeClosed(0, PEERS)
                .mapToObj(number -> new NodePeer(peer((int) number), List.of(unreachable), Dialect.PUSH))
                .toList();
        b(withPeers(optionsOfB(), peers));
        // This message is larger than the socket buffers, so writing it blocks all later messages. Its sender sends
        // nothing else: without a stream it counts as down, and its next messages would wait for that report.
        byte[] large = message(PEERS, MessageType.MsgVote).toBuilder()
                .setContext(ByteString.copyFrom(new byte[16 << 20]))
                .build()
                .toByteArray();
        send(PEERS, "/raft", "Content-Length: " + large.length, large);
        await().atMost(AWAIT_TIMEOUT).until(() -> node().get("taken").getAsInt() == 1);
        return receiver();
    }

    private static Message message(int from, MessageType type) {
        return Message.newBuilder()
                .setType(type)
                .setFrom(peer(from).value())
                .setTo(Sidecars.B.value())
                .setTerm(1)
                .build();
    }

    private RawConnection send(int from, String path, String framing, byte[] body) throws IOException {
        RawConnection socket = RawConnection.to(peerB);
        running.add(0, socket);
        socket.readTimeout(TIMEOUT);
        String headers = "POST " + path + " HTTP/1.1\r\nHost: b\r\nX-Server-From: " + peer(from) + "\r\n"
                + "X-Raft-To: b\r\nX-Etcd-Cluster-ID: cafe\r\nX-Server-Version"
                + ": 3.6.0\r\nX-Min-Cluster-Version: 3.0.0\r\nContent-Type: application/protobuf"
                + "\r\n" + framing + "\r\n\r\n";
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        all.writeBytes(headers.getBytes(StandardCharsets.US_ASCII));
        all.writeBytes(body);
        socket.send(all.toByteArray());
        return socket;
    }

    private static byte[] chunk(byte[] bytes) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        all.writeBytes((Integer.toHexString(bytes.length) + "\r\n").getBytes(StandardCharsets.US_ASCII));
        all.writeBytes(bytes);
        all.writeBytes("\r\n".getBytes(StandardCharsets.US_ASCII));
        return all.toByteArray();
    }

    private RawConnection stream(int from, Lane lane, byte[] frames) throws IOException {
        String path = lane == Lane.MSGAPP ? "/raft/stream/msgappv2" : "/raft/stream/message";
        return send(from, path, "Transfer-Encoding: chunked", chunk(frames));
    }

    private static byte[] frame(Message message) {
        byte[] encoded = message.toByteArray();
        return ByteBuffer.allocate(Long.BYTES + encoded.length)
                .putLong(encoded.length)
                .put(encoded)
                .array();
    }

    private static byte[] msgAppFrame(int from) {
        byte[] message = message(from, MessageType.MsgApp).toByteArray();
        return ByteBuffer.allocate(1 + Long.BYTES + message.length)
                .put((byte) 2)
                .putLong(message.length)
                .put(message)
                .array();
    }

    private JsonObject node() throws Exception {
        return json(get(nodeB.resolve("/v1/status"))).getAsJsonObject("node");
    }

    private static long threads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().startsWith("rafthttp-b"))
                .count();
    }

    /** Opens a stream and sends the same frame repeatedly, so that the sidecar has to pause the stream. */
    private RawConnection flood(int from, Lane lane, byte[] frame) throws IOException {
        ByteArrayOutputStream frames = new ByteArrayOutputStream();
        // Send one message more than the node's queue can hold. Use a single write, because the stream may time out if
        // the
        // sender pauses between writes.
        for (int i = 0; i <= CAPACITY; i++) {
            frames.writeBytes(frame);
        }
        return stream(from, lane, frames.toByteArray());
    }

    private void awaitCount(String field, int count) {
        await().atMost(AWAIT_TIMEOUT)
                .untilAsserted(() -> assertThat(node().get(field).getAsInt()).isEqualTo(count));
    }

    @Test
    void shouldNotDelayVoteWhenAnotherPeerFloodsNodeQueue() throws Exception {
        TestNode reader = startWithStalledNode();
        flood(0, Lane.MESSAGE, frame(message(1, MessageType.MsgReadIndex)));
        awaitCount("backpressured", 1);
        Message vote = message(1, MessageType.MsgVote);
        stream(1, Lane.MESSAGE, frame(vote));
        awaitCount("waitingMessages", CAPACITY + 1);

        // Peers are served round-robin, so one batch from the flooding peer may be delivered before the vote.
        List<Message> first = new ArrayList<>();
        while (first.size() < CAPACITY / 10) {
            first.add(reader.nextMessage());
        }
        assertThat(first).contains(vote);
    }

    @Test
    void shouldNotBlockThreadsWhileNodeIsStalled() throws Exception {
        TestNode reader = startWithStalledNode();

        List<RawConnection> streams = new ArrayList<>();
        streams.add(flood(0, Lane.MSGAPP, msgAppFrame(0)));
        for (int i = 0; i < PEERS; i++) {
            streams.add(flood(i, Lane.MESSAGE, frame(message(i, MessageType.MsgAppResp))));
        }
        awaitCount("backpressured", streams.size());
        List<RawConnection> posts = new ArrayList<>();
        for (int i = 0; i < POSTS; i++) {
            // Spread the posts over all peers to stay within the per-peer connection limit.
            byte[] posted = message(i % PEERS, MessageType.MsgVote).toByteArray();
            posts.add(send(i % PEERS, "/raft", "Content-Length: " + posted.length, posted));
        }
        int held = streams.size() + POSTS;
        awaitCount("backpressured", held);

        // The request threads exit once they are idle.
        await().atMost(AWAIT_TIMEOUT).until(() -> threads() < 20);
        assertThat(node().get("backpressured").getAsInt()).isEqualTo(held);
        for (RawConnection each : streams) {
            // Read the response headers and several acknowledgments, which are 13 bytes each.
            assertThat(each.bytes(400)).hasSize(400);
        }
        assertThat(get(peerB.resolve("/raft/probing")).statusCode()).isEqualTo(200);
        assertThat(get(nodeB.resolve("/healthz")).statusCode()).isEqualTo(200);
        reader.send(reply(1).toBuilder().setTo(0x99).build());
        await().atMost(AWAIT_TIMEOUT)
                .until(() -> node().getAsJsonObject("dropped").has("unknown_peer"));

        for (int i = 0; i < 1 + streams.size() * (CAPACITY + 1) + POSTS; i++) {
            reader.nextMessage();
        }
        for (RawConnection each : posts) {
            assertThat(each.status()).isEqualTo(204);
        }
        assertThat(node().get("backpressured").getAsInt()).isZero();
    }
}
