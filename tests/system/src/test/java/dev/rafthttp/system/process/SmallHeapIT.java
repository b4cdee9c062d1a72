package dev.rafthttp.system.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.RaftMessage;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.NodeSocket;
import dev.rafthttp.testkit.RawConnection;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Overloads a sidecar with a small heap, and verifies that every request terminates and that the sidecar recovers. */
class SmallHeapIT extends SidecarFixture {
    private static final int HEAP_MIB = 64;
    private static final int HUGE = 100 << 20;
    private static final int CHUNK_BYTES = 64 << 10;

    private static final String PEER_HEADERS = "X-Server-From: b\r\nX-Server-Version: 3.6.0\r\n"
            + "X-Min-Cluster-Version: 3.0.0\r\nX-Etcd-Cluster-ID: cafe\r\nX-Raft-To: a\r\n";

    private final List<RawConnection> sockets = new ArrayList<>();
    private ChildProcess sidecar;
    private TestNode node;
    private int limit;

    private void start(URI api) throws Exception {
        sidecar = commandOfA(List.of("-Xmx" + HEAP_MIB + "m"), api).start(directory.resolve("a.log"));
        running.add(sidecar);
        await().atMost(AWAIT_TIMEOUT)
                .untilAsserted(() -> assertThat(sidecar.output()).contains("started sidecar"));
        node = TestNode.attach(api, Sidecars.A, optionsOfA().cluster().id());
        running.add(0, node);
        limit = Math.toIntExact(node.welcome().getMaxMessageBytes());
    }

    @AfterEach
    void closeSockets() throws IOException {
        sockets.forEach(RawConnection::close);
    }

    /**
     * Sends a POST with the given initial bytes, zero-padded to the given size. Stops writing if the server rejects the
     * request.
     */
    private RawConnection send(URI url, String path, String headers, long contentLength, byte[] first, int bytes)
            throws IOException {
        RawConnection socket = connect(url);
        sockets.add(socket);
        socket.readTimeout(TIMEOUT);

        socket.send("POST " + path + " HTTP/1.1\r\nHost: localhost\r\n" + headers
                + "Content-Type: application/octet-stream\r\n" + "Content-Length: " + contentLength
                + "\r\n\r\n");
        try {
            socket.send(first);
            for (int sent = first.length; sent < bytes; sent += CHUNK_BYTES) {
                socket.send(new byte[Math.min(CHUNK_BYTES, bytes - sent)]);
            }
        } catch (UncheckedIOException ignored) {
            // Ignore the write failure, because the server may have sent a response before closing the connection.
        }
        return socket;
    }

    private RawConnection connect(URI url) throws IOException {
        try {
            return RawConnection.to(url);
        } catch (UncheckedIOException e) {
            throw new AssertionError("cannot connect to " + url + "; sidecar output: " + sidecar.output(), e);
        }
    }

    /** Writes a frame with a payload of {@code bytes} zeros, but omits the last {@code withheld} of them. */
    private static void writeFrame(NodeSocket socket, int field, int bytes, int withheld) throws IOException {
        // The content is a RaftMessage without a route.
        int content = 1 + CodedOutputStream.computeUInt32SizeNoTag(bytes) + bytes;
        ByteArrayOutputStream header = new ByteArrayOutputStream();
        CodedOutputStream out = CodedOutputStream.newInstance(header);
        out.writeUInt32NoTag(1 + CodedOutputStream.computeUInt32SizeNoTag(content) + content);
        out.writeTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
        out.writeUInt32NoTag(content);
        out.writeTag(RaftMessage.RAFTPB_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
        out.writeUInt32NoTag(bytes);
        out.flush();
        // Hold the socket's lock, so that no ping is written in the middle of the frame.
        synchronized (socket) {
            socket.write(header.toByteArray());
            for (int left = bytes - withheld; left > 0; left -= CHUNK_BYTES) {
                socket.write(new byte[Math.min(CHUNK_BYTES, left)]);
            }
        }
    }

    /** Opens a snapshot connection and writes its first frame. Stops writing if the sidecar rejects the frame. */
    private NodeSocket beginTransfer(int bytes, int withheld) throws IOException {
        NodeSocket transfer = NodeSocket.open(NodeSocket.Address.of(nodeA));
        running.add(transfer);
        try {
            writeFrame(transfer, FromNode.SEND_SNAPSHOT_FIELD_NUMBER, bytes, withheld);
        } catch (SocketException rejected) {
            // The caller checks that the connection has ended.
        }
        return transfer;
    }

    /** Asserts that the sidecar ends a connection. A reset can overtake its goodbye. */
    private static void assertEnds(NodeSocket transfer) {
        assertThatIOException().isThrownBy(() -> {
            assertThat(transfer.read().hasGoodbye()).isTrue();
            transfer.read();
        });
    }

    private static byte[] length(long length) {
        return ByteBuffer.allocate(Long.BYTES).putLong(length).array();
    }

    /** Returns the first 64 bytes of an encoded message whose context field has the given size. */
    private static byte[] messageHeader(int context) {
        byte[] encoded = Message.newBuilder()
                .setType(MessageType.MsgHeartbeat)
                .setContext(ByteString.copyFrom(new byte[context]))
                .build()
                .toByteArray();
        return Arrays.copyOf(encoded, 64);
    }

    private void assertMessagesFlow() throws Exception {
        assertNodeReceives();
        assertThat(get(nodeA.resolve("/healthz")).statusCode()).isEqualTo(200);
    }

    private void assertNodeReceives() throws Exception {
        assertThat(sidecar.process().isAlive()).as(sidecar.output()).isTrue();
        Message message = Message.newBuilder()
                .setType(MessageType.MsgHeartbeat)
                .setFrom(0xb)
                .setTo(0xa)
                .setTerm(7)
                .build();
        byte[] body = message.toByteArray();
        await().atMost(AWAIT_TIMEOUT).untilAsserted(() -> {
            RawConnection post = send(peerA, "/raft", PEER_HEADERS, body.length, body, body.length);
            assertThat(post.statusOrClosed()).isEqualTo(204);
        });
        assertThat(node.nextMessage()).isEqualTo(message);
    }

    @Tag("stress")
    @Test
    void shouldRejectRequestsAboveHeapDerivedLimits() throws Exception {
        start(nodeA);
        assertThat(limit).isLessThanOrEqualTo((HEAP_MIB << 20) / 8);

        assertThat(send(peerA, "/raft", PEER_HEADERS, HUGE, new byte[0], HUGE).statusOrClosed())
                .isEqualTo(413);
        assertThat(send(peerA, "/raft/snapshot", PEER_HEADERS, HUGE, length(HUGE - 8), HUGE)
                        .statusOrClosed())
                .isEqualTo(400);
        writeFrame(node.socket(), FromNode.MESSAGE_FIELD_NUMBER, HUGE, 0);
        assertThat(node.nextLoss(DropReason.TOO_LARGE).getDetail()).contains("limit of " + limit);
        assertEnds(beginTransfer(HUGE, 0));
        RawConnection stream = send(peerA, "/raft/stream/message", PEER_HEADERS, HUGE, length(HUGE - 8), HUGE);
        assertThat(stream.readToEof()).startsWith("HTTP/1.1 200");

        assertMessagesFlow();
    }

    @Tag("stress")
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldNotAccumulateReportsWhenNodeDoesNotReadThem(boolean inGroups) throws Exception {
        // Avoid TCP: Linux drops segments when thousands of tiny ones overrun a socket that is not read, and the
        // retransmissions can take longer than the session's timeout.
        start(URI.create("unix:" + directory.resolve("a.sock")));
        // Each of these is reported, because a MsgSnap does not belong on the session.
        Message snapshot = Sidecars.snapshot(512);
        for (long first = 1; first <= 200_000; first += 1_000) {
            node.sendAll(LongStream.range(first, first + 1_000)
                    .mapToObj(group -> new Envelope(Sidecars.B, inGroups ? group : Envelope.NO_GROUP, snapshot))
                    .toList());
        }

        assertThat(node.nextLoss(DropReason.WRONG_LANE).getMember()).isEqualTo(Sidecars.B.value());
        assertNodeReceives();
    }

    @Tag("stress")
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldRejectIncompleteRequestsWithThousandsOfFields(boolean onPeerPort) throws Exception {
        start(nodeA);
        byte[] request = ("GET / HTTP/1.1\r\n" + "a:b\r\n".repeat(1500)).getBytes(StandardCharsets.US_ASCII);
        for (int i = 0; i < 100; i++) {
            RawConnection socket = connect(onPeerPort ? peerA : nodeA);
            sockets.add(socket);
            socket.readTimeout(TIMEOUT);
            socket.send(request);
            assertThat(socket.statusOrClosed()).isEqualTo(431);
        }

        assertMessagesFlow();
    }

    @Tag("stress")
    @Test
    void shouldLimitConnectionsByHeapSize() throws Exception {
        start(nodeA);
        // Connect from two source addresses, so that neither reaches the per-address connection limit.
        for (int i = 0; i < HEAP_MIB * 8 + 100; i++) {
            InetAddress source = InetAddress.getByName("127.0.0." + (2 + i % 2));
            sockets.add(new RawConnection(new Socket(InetAddress.getLoopbackAddress(), peerA.getPort(), source, 0)));
        }

        await().atMost(TIMEOUT).until(() -> sidecar.output().contains("too many unauthenticated connections"));
        assertMessagesFlow();
    }

    @Tag("stress")
    @Test
    void shouldSurviveFloodOfAbandonedRequests() throws Exception {
        start(nodeA);
        for (int i = 0; i < 5000; i++) {
            send(peerA, "/raft", "", 2, new byte[1], 1).close();
        }

        assertMessagesFlow();
        assertThat(sidecar.output()).doesNotContain("OutOfMemoryError");
    }

    @Test
    void shouldTerminateAllRequestsAndRecoverWhenOverloaded() throws Exception {
        start(nodeA);
        Map<String, List<RawConnection>> all = new TreeMap<>();
        for (int i = 0; i < 30; i++) {
            all.computeIfAbsent("post", any -> new ArrayList<>())
                    .add(send(peerA, "/raft", PEER_HEADERS, limit, messageHeader(limit), limit - 1));
        }
        List<NodeSocket> transfers = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            transfers.add(beginTransfer(limit, 1));
        }
        for (int i = 0; i < 20; i++) {
            all.computeIfAbsent("snapshot", any -> new ArrayList<>())
                    .add(send(peerA, "/raft/snapshot", PEER_HEADERS, limit + 8, length(limit), limit));
        }
        Map<String, Map<Integer, Long>> outcomes = new TreeMap<>();
        for (Map.Entry<String, List<RawConnection>> each : all.entrySet()) {
            List<Integer> statuses = new ArrayList<>();
            for (RawConnection socket : each.getValue()) {
                // Send the rest of the body in case the sidecar is still reading. The complete message is malformed or
                // has no valid recipient.
                try {
                    socket.send(new byte[9]);
                    socket.endOutput();
                } catch (UncheckedIOException ignored) {
                    // Expected if the request was already rejected.
                }
                statuses.add(socket.statusOrClosed());
            }
            outcomes.put(
                    each.getKey(),
                    statuses.stream().collect(Collectors.groupingBy(status -> status, Collectors.counting())));
        }
        assertThat(outcomes.values().stream().flatMap(each -> each.keySet().stream()))
                .as("%s", outcomes)
                .contains(503);
        for (NodeSocket transfer : transfers) {
            try {
                transfer.write(new byte[1]);
            } catch (SocketException ignored) {
                // Expected if the frame was already rejected.
            }
            assertEnds(transfer);
        }
        closeSockets();

        assertMessagesFlow();
        // Requests must be rejected before the heap is full, because an OutOfMemoryError can hit any thread.
        assertThat(sidecar.output()).contains("memory limit exceeded").doesNotContain("Java heap space");
    }
}
