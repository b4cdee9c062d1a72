package dev.rafthttp.system.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.system.process.OutOfMemoryFixture.Endpoint;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Memory runs out in each endpoint of a sidecar, for its peers and for its node. No exchange hangs, and nothing is kept. */
class OutOfMemoryIT {
    private static final URI PEERS = Sidecars.freeUrl();
    private static final URI NODE = Sidecars.freeUrl();

    private static final String FROM_PEER =
            "\nX-Server-From: b\nX-Server-Version: 3.6.0\nX-Min-Cluster-Version: 3.0.0\n"
                    + "X-Etcd-Cluster-ID: cafe\nX-Raft-To: a\nContent-Type: application/octet-stream";

    private static final String JSON = "\nContent-Type: application/json";
    private static final String OCTETS = "\nContent-Type: application/octet-stream";

    /** So large that what it becomes is looked at before it is decoded. */
    private static final ByteString CONTEXT = ByteString.copyFrom(new byte[1 << 10]);

    private static OutOfMemoryFixture sidecar;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        Path snapshots = Files.createDirectories(folder.resolve("snapshots"));
        Files.write(snapshots.resolve("0000000000000007-00000000000004b0.snap.db"), new byte[1 << 10]);
        sidecar = new OutOfMemoryFixture(
                List.of(
                        "sidecar",
                        "--member-id=a",
                        "--cluster-id=cafe",
                        "--peer=a=" + PEERS,
                        "--peer=b=" + Sidecars.freeUrl(),
                        "--listen-node=" + NODE,
                        "--snapshot-dir=" + snapshots,
                        "--state-dir=" + folder.resolve("state"),
                        // A place that is not given back is missed by the third request.
                        "--max-node-readers=2"),
                NODE,
                folder.resolve("log"));
    }

    @AfterAll
    static void close() {
        sidecar.close();
    }

    private static Message.Builder fromPeer(MessageType type) {
        return Message.newBuilder()
                .setType(type)
                .setFrom(Sidecars.B.value())
                .setTo(Sidecars.A.value())
                .setTerm(7)
                .setContext(CONTEXT);
    }

    private static Message.Builder toPeer(MessageType type) {
        return fromPeer(type).setFrom(Sidecars.A.value()).setTo(Sidecars.B.value());
    }

    private static byte[] snapshot(Message.Builder message) {
        message.getSnapshotBuilder().getMetadataBuilder().setTerm(7).setIndex(1201);
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        body.writeBytes(Sidecars.frame(message.build()));
        body.writeBytes(new byte[1 << 10]);
        return body.toByteArray();
    }

    private static byte[] chunk(byte[] bytes) {
        ByteArrayOutputStream chunk = new ByteArrayOutputStream();
        chunk.writeBytes((Integer.toHexString(bytes.length) + "\r\n").getBytes(StandardCharsets.US_ASCII));
        chunk.writeBytes(bytes);
        chunk.writeBytes("\r\n".getBytes(StandardCharsets.US_ASCII));
        return chunk.toByteArray();
    }

    /** Lets a message wait for the node. */
    private static void receive() throws IOException, InterruptedException {
        HttpRequest.Builder post = HttpRequest.newBuilder(PEERS.resolve("/raft"))
                .POST(BodyPublishers.ofByteArray(
                        fromPeer(MessageType.MsgHeartbeat).build().toByteArray()));
        for (String header : FROM_PEER.strip().split("\n")) {
            post.header(header.replaceFirst(": .*", ""), header.replaceFirst(".*: ", ""));
        }
        int status = HttpClient.newHttpClient()
                .send(post.build(), BodyHandlers.discarding())
                .statusCode();
        assertThat(status).isEqualTo(204);
    }

    static Stream<Endpoint> peerPort() {
        byte[] vote = fromPeer(MessageType.MsgVote).build().toByteArray();
        byte[] stream = chunk(Sidecars.frame(fromPeer(MessageType.MsgVote).build()));
        byte[] snapshot = snapshot(fromPeer(MessageType.MsgSnap));
        return Stream.of(
                Endpoint.get(PEERS, "/raft/probing", "internal.server.MemberEndpoints.probing"),
                Endpoint.get(PEERS, "/version", "internal.server.MemberEndpoints.version"),
                Endpoint.get(PEERS, "/members", "internal.server.MemberEndpoints.members"),
                Endpoint.get(PEERS, "/downgrade/enabled", "internal.server.MemberEndpoints.downgradeEnabled"),
                Endpoint.of(PEERS, "POST /raft" + FROM_PEER, vote, "internal.codec.DecodedSize.of", 204),
                Endpoint.of(PEERS, "POST /raft/snapshot" + FROM_PEER, snapshot, "internal.codec.DecodedSize.of", 204),
                Endpoint.of(
                                PEERS,
                                "POST /raft/stream/message" + FROM_PEER + "\nTransfer-Encoding: chunked",
                                stream,
                                "internal.codec.DecodedSize.of",
                                200)
                        .lasting());
    }

    static Stream<Endpoint> responsesToNode() {
        byte[] peer = "{\"urls\": [\"http://127.0.0.1:1\"]}".getBytes(StandardCharsets.UTF_8);
        byte[] all = "{\"peers\": {\"b\": {\"urls\": [\"http://127.0.0.1:1\"]}}, \"removed\": []}"
                .getBytes(StandardCharsets.UTF_8);
        return Stream.of(
                Endpoint.get(NODE, "/healthz", "admin.http.Json.ok"),
                Endpoint.of(NODE, "GET /readyz", new byte[0], "admin.http.Json.errorOf", 503),
                Endpoint.get(NODE, "/version", "admin.http.Json.get"),
                Endpoint.get(NODE, "/v1/status", "sidecar.status.NodeStatus.whole"),
                Endpoint.get(NODE, "/v1/peers", "sidecar.peers.Peers.all"),
                Endpoint.get(NODE, "/v1/peers/b", "sidecar.peers.Peers.find"),
                Endpoint.of(NODE, "PUT /v1/peers/c" + JSON, peer, "sidecar.peers.NodePeer.parse", 200),
                Endpoint.of(NODE, "DELETE /v1/peers/c", new byte[0], "admin.http.PathId.parse", 204),
                Endpoint.of(NODE, "PUT /v1/peers" + JSON, all, "sidecar.peers.PeerSet.parse", 200));
    }

    static Stream<Endpoint> messages() {
        byte[] frame = Sidecars.frame(toPeer(MessageType.MsgHeartbeat).build());
        byte[] json = "{\"type\": \"MsgHeartbeat\", \"from\": \"10\", \"to\": \"11\"}".getBytes(StandardCharsets.UTF_8);
        byte[] noJson = "{\"type\": ]}".getBytes(StandardCharsets.UTF_8);
        return Stream.of(
                Endpoint.of(NODE, "POST /v1/messages" + OCTETS, frame, "internal.codec.DecodedSize.of", 200),
                Endpoint.of(NODE, "POST /v1/messages" + JSON, json, "admin.json.MessageJson.parse", 200),
                Endpoint.of(NODE, "POST /v1/messages" + JSON, noJson, "admin.http.RefusedBody.respond", 400),
                Endpoint.get(NODE, "/v1/messages", "sidecar.messages.FrameBatch.add")
                        .after(OutOfMemoryIT::receive),
                Endpoint.get(NODE, "/v1/messages\nAccept: application/json", "sidecar.messages.JsonBatch.add")
                        .after(OutOfMemoryIT::receive),
                Endpoint.get(NODE, "/v1/events", "admin.events.EventPages.next").lasting(),
                Endpoint.get(NODE, "/v1/tap", "admin.tap.TapQueue.next").lasting());
    }

    static Stream<Endpoint> snapshots() {
        byte[] snapshot = snapshot(toPeer(MessageType.MsgSnap));
        String snapshotPath = "/v1/snapshots/7-1200";
        return Stream.of(
                Endpoint.of(NODE, "POST /v1/snapshots" + OCTETS, snapshot, "internal.codec.DecodedSize.of", 502),
                Endpoint.of(
                        NODE, "POST /v1/snapshots" + OCTETS, snapshot, "sidecar.snapshots.PostedSnapshot.sending", 502),
                Endpoint.get(NODE, snapshotPath, "sidecar.snapshots.OpenSnapshotData.open"),
                Endpoint.get(NODE, snapshotPath, "sidecar.snapshots.OpenSnapshotData.writeTo"),
                Endpoint.of(
                        NODE,
                        "DELETE /v1/snapshots/1-1",
                        new byte[0],
                        "sidecar.snapshots.ReceivedSnapshots.delete",
                        404));
    }

    @ParameterizedTest
    @MethodSource({"peerPort", "responsesToNode", "messages", "snapshots"})
    void shouldEndTheExchangeWhenMemoryRunsOut(Endpoint endpoint) throws Exception {
        sidecar.check(endpoint);
    }
}
