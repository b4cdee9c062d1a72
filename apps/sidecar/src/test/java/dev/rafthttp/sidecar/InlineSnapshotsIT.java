package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.sun.net.httpserver.HttpServer;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.admin.config.Storage;
import dev.rafthttp.admin.json.MessageJson;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecarclient.internal.NodeFrames;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Verifies that a MsgSnap of any size sent through {@code /v1/messages} arrives unchanged. */
class InlineSnapshotsIT extends SidecarFixture {
    private static final int LIMIT_BYTES = 2 << 20;
    private static final Message LARGE = Sidecars.snapshot(5 * LIMIT_BYTES + 1);

    private SidecarOptions optionsOfA() {
        return limited(Sidecars.options(
                Sidecars.A, peerA, Sidecars.B, peerB, nodeA, directory, Optional.empty(), Optional.empty()));
    }

    private SidecarOptions optionsOfB(Optional<URI> callback) {
        return limited(
                Sidecars.options(Sidecars.B, peerB, Sidecars.A, peerA, nodeB, directory, callback, Optional.empty()));
    }

    private static SidecarOptions limited(SidecarOptions options) {
        return Sidecars.with(options, builder -> builder.maxMessageBytes(LIMIT_BYTES));
    }

    private BufferedReader startA() throws Exception {
        start(optionsOfA());
        return lines(nodeA.resolve("/v1/events"));
    }

    private List<Path> snapshotFiles() throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(file -> file.toString().matches(".*(upload-.*|\\.snap\\.db)"))
                    .toList();
        }
    }

    @ParameterizedTest
    @CsvSource({"0, 100", "0, 600000", "0, 10000000", "7, 100", "7, 10000000"})
    void shouldDeliverSnapshotUnchangedAndDeleteTemporaryFiles(long group, int bytes) throws Exception {
        BufferedReader events = startA();
        start(optionsOfB(Optional.empty()));
        awaitStreams();
        Message snapshot = Sidecars.snapshot(bytes);

        HttpResponse<String> response = post(NodeFrames.toBytes(List.of(new Envelope(Sidecars.B, group, snapshot))));

        assertThat(json(response).get("accepted").getAsInt()).isOne();
        read().skipNBytes(NodeFrames.overhead(group) - Long.BYTES);
        assertThat(next(read())).isEqualTo(snapshot);
        assertThat(awaitEvent(events, "snapshot-status").get("status").getAsString())
                .isEqualTo("finish");
        await().untilAsserted(() -> assertThat(snapshotFiles()).isEmpty());
    }

    @Test
    void shouldDeliverHeartbeatWhileSnapshotReaderIsStalled() throws Exception {
        startA();
        start(optionsOfB(Optional.empty()));
        DataInputStream snapshots = open(nodeB.resolve("/v1/messages/snapshots"));
        awaitStreams();
        post(Sidecars.frame(LARGE));
        await().atMost(AWAIT_TIMEOUT).until(() -> nodeStatus(nodeB).get("taken").getAsInt() == 1);

        post(frames(1, 1));

        assertThat(next(read())).isEqualTo(Sidecars.message(1));
        assertThat(next(snapshots)).isEqualTo(LARGE);
        attach(nodeB);
        assertThat(snapshots.read()).isEqualTo(-1);
    }

    @Test
    void shouldDeliverLargeSnapshotBetweenJsonNodes() throws Exception {
        startA();
        startWithoutNode(optionsOfB(Optional.empty()));
        BufferedReader reader = lines(nodeB.resolve("/v1/messages"), "Accept", "application/json");
        Message snapshot = Sidecars.snapshot(LIMIT_BYTES + 2);

        request(
                "POST",
                nodeA.resolve("/v1/messages"),
                "application/json",
                MessageJson.print(snapshot).getBytes(StandardCharsets.UTF_8));

        assertThat(MessageJson.parse(StandardCharsets.UTF_8.encode(reader.readLine())))
                .isEqualTo(snapshot);
    }

    @Test
    void shouldPostLargeSnapshotToCallback() throws Exception {
        CompletableFuture<Message> received = new CompletableFuture<>();
        HttpServer node = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        running.add(() -> node.stop(0));
        node.createContext("/", exchange -> {
            byte[] body = exchange.getRequestBody().readAllBytes();
            if (body.length > 0) {
                received.complete(next(new DataInputStream(new ByteArrayInputStream(body))));
            }
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        node.start();
        BufferedReader events = startA();
        start(optionsOfB(
                Optional.of(URI.create("http://127.0.0.1:" + node.getAddress().getPort() + "/"))));
        awaitStreams();

        post(Sidecars.frame(LARGE));

        assertThat(awaitEvent(events, "snapshot-status").get("status").getAsString())
                .isEqualTo("finish");
        assertThat(received).isCompletedWithValue(LARGE);
    }

    @Test
    void shouldEmbedSnapshotDataInMessageWhenRequested() throws Exception {
        startA();
        startWithoutNode(optionsOfB(Optional.empty()));
        DataInputStream reader = open(nodeB.resolve("/v1/messages?snapshot-data=inline"));
        Message.Builder withoutData = LARGE.toBuilder();
        withoutData.getSnapshotBuilder().clearData();
        ByteString body = ByteString.copyFrom(Sidecars.frame(withoutData.build()))
                .concat(LARGE.getSnapshot().getData());

        request("POST", nodeA.resolve("/v1/snapshots"), "application/octet-stream", body.toByteArray());

        assertThat(next(reader)).isEqualTo(LARGE);
        await().untilAsserted(() -> assertThat(snapshotFiles()).isEmpty());
    }

    @Test
    void shouldSendSnapshotAsMessageWhenPeerIsNotSidecar() throws Exception {
        BufferedReader events = startA();
        BlockingQueue<Message> received = new LinkedBlockingQueue<>();
        RaftTransport library = JettyRaftTransport.builder(Sidecars.B, ClusterId.parse("cafe"))
                .listen(peerB.getHost(), peerB.getPort())
                .peer(Sidecars.A, peerA.toString())
                .snapshotReceiver(new FileSnapshotStore(directory.resolve("library")))
                .build(envelope -> {
                    received.add(envelope.message());
                    return RaftCallback.ACCEPTED;
                });
        running.add(library);
        library.start();
        Message withinLimit = Sidecars.snapshot(LIMIT_BYTES / 2);

        post(Sidecars.frame(withinLimit));
        assertThat(awaitEvent(events, "snapshot-status").get("status").getAsString())
                .isEqualTo("finish");
        post(Sidecars.frame(LARGE));

        assertThat(awaitEvent(events, "snapshot-status").toString())
                .contains("failure", "limit of " + LIMIT_BYTES, "POST /v1/snapshots");
        assertThat(received).containsExactly(withinLimit);
    }

    @ParameterizedTest
    @CsvSource({"true, cannot spool the snapshot", "false, not enough space for the snapshot"})
    void shouldReportProblemWhenSnapshotKeepsFailing(boolean atSender, String cause) throws Exception {
        start(Sidecars.withQuota(optionsOfA(), atSender ? LIMIT_BYTES : Storage.NO_QUOTA));
        start(Sidecars.withQuota(optionsOfB(Optional.empty()), LIMIT_BYTES));
        BufferedReader events = lines(nodeA.resolve("/v1/events"));

        for (int attempt = 0; attempt < 2; attempt++) {
            post(Sidecars.frame(LARGE));
            assertThat(awaitEvent(events, "snapshot-status").toString()).contains("failure", cause);
        }

        assertThat(problems()).contains("snapshot_failing", "to bert failed 2 times", cause, "quota");
        post(Sidecars.frame(Sidecars.snapshot(10)));
        awaitEvent(events, "snapshot-status");
        assertThat(problems()).doesNotContain("snapshot_failing");
    }

    private String problems() throws Exception {
        return json(get(nodeA.resolve("/v1/status"))).get("problems").toString();
    }

    @Test
    void shouldReportFailureAndContinueWhenLargeSnapshotIsMalformed() throws Exception {
        BufferedReader events = startA();
        start(optionsOfB(Optional.empty()));
        awaitStreams();
        ByteString truncated = LARGE.toByteString().substring(0, LIMIT_BYTES);
        ByteBuffer body = ByteBuffer.allocate(LIMIT_BYTES + 100)
                .putLong(truncated.size())
                .put(truncated.toByteArray())
                .put(frames(1, 1));

        post(Arrays.copyOf(body.array(), body.position()));

        assertThat(awaitEvent(events, "snapshot-status").toString()).contains("failure", "invalid MsgSnap");
        assertThat(next(read())).isEqualTo(Sidecars.message(1));
    }
}
