package dev.rafthttp.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.testkit.FreeUrls;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code rafthttp trace record} and {@code rafthttp trace replay} with two running sidecars, a and b. */
class ReplayTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final Instant BEGIN = Instant.parse("2026-12-24T03:30:00Z");
    private static final URI PEER_A = FreeUrls.next();
    private static final URI PEER_B = FreeUrls.next();
    private static final URI NODE_A = FreeUrls.next();
    private static final URI NODE_B = FreeUrls.next();
    private static final HttpClient HTTP = HttpClient.newHttpClient();
    private static final List<Running> SIDECARS = new ArrayList<>();

    @TempDir
    private static Path folder;

    private record Running(
            CompletableFuture<Integer> status,
            CountDownLatch stop,
            ByteArrayOutputStream out,
            ByteArrayOutputStream err) {
        /** Waits for the end of the command. Returns what it has printed. */
        String end() throws Exception {
            assertThat(status.get(LIMIT.toSeconds(), TimeUnit.SECONDS))
                    .as(err.toString(StandardCharsets.UTF_8))
                    .isZero();
            return out.toString(StandardCharsets.UTF_8);
        }
    }

    private static Running run(String... args) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        CountDownLatch stop = new CountDownLatch(1);
        CompletableFuture<Integer> status = CompletableFuture.supplyAsync(
                () -> Main.run(
                        args,
                        Map.of(),
                        new PrintStream(out, true, StandardCharsets.UTF_8),
                        new PrintStream(err, true, StandardCharsets.UTF_8),
                        stop),
                task -> {
                    Thread thread = new Thread(task, args[0]);
                    thread.setDaemon(true);
                    thread.start();
                });
        return new Running(status, stop, out, err);
    }

    private static Running sidecar(String member, URI listenNode) {
        return run(
                "sidecar",
                "--member-id=" + member,
                "--cluster-id=1",
                "--peer=a=" + PEER_A,
                "--peer=b=" + PEER_B,
                "--listen-node=" + listenNode,
                "--snapshot-dir=" + folder.resolve(member + "-snapshots"),
                "--state-dir=" + folder.resolve(member + "-state"),
                "--shutdown-grace=100ms",
                "--log-level=error");
    }

    @BeforeAll
    static void startSidecars() {
        SIDECARS.add(sidecar("a", NODE_A));
        SIDECARS.add(sidecar("b", NODE_B));
        await().atMost(LIMIT)
                .ignoreExceptions()
                .until(() -> HTTP.send(
                                HttpRequest.newBuilder(NODE_A.resolve("/v1/status"))
                                        .build(),
                                BodyHandlers.ofString())
                        .body()
                        .matches("(?s).*\"message\": *\\{\\s*\"attached\": *true.*"));
    }

    @AfterAll
    static void stopSidecars() throws Exception {
        for (Running sidecar : SIDECARS) {
            sidecar.stop.countDown();
        }
        for (Running sidecar : SIDECARS) {
            sidecar.end();
        }
    }

    /** A trace of member a, which has sent messages with these indexes to b, and has got one from b before each of them. */
    private static Path trace(int messages, Duration between) throws IOException {
        StringBuilder lines = new StringBuilder();
        for (int index = 1; index <= messages; index++) {
            Instant time = BEGIN.plus(between.multipliedBy(index));
            lines.append(line(time, 11, 10, index)).append(line(time, 10, 11, index));
        }
        return Files.writeString(folder.resolve("trace-" + messages), lines);
    }

    private static String line(Instant time, long from, long to, long index) {
        return "{\"time\":\"" + time + "\",\"bytes\":9,\"message\":{\"type\":\"MsgAppResp\",\"from\":\"" + from
                + "\",\"to\":\"" + to + "\",\"term\":\"5\",\"index\":\"" + index + "\"}}\n";
    }

    private static Message next(DataInputStream frames) throws IOException {
        return Message.parseFrom(frames.readNBytes(Math.toIntExact(frames.readLong())));
    }

    private static List<Long> indexes(DataInputStream frames, int messages) throws IOException {
        List<Long> indexes = new ArrayList<>();
        while (indexes.size() < messages) {
            Message message = next(frames);
            assertThat(message.getFrom()).isEqualTo(10);
            indexes.add(message.getIndex());
        }
        return indexes;
    }

    private static List<Long> upTo(int messages) {
        return LongStream.rangeClosed(1, messages).boxed().toList();
    }

    private static DataInputStream messagesOfB() throws IOException, InterruptedException {
        HttpRequest request =
                HttpRequest.newBuilder(NODE_B.resolve("/v1/messages")).build();
        return new DataInputStream(
                HTTP.send(request, BodyHandlers.ofInputStream()).body());
    }

    @Test
    void shouldReachTheOtherNodeInOrderAndWithTheTimesBetween() throws Exception {
        int messages = 4;
        Duration between = Duration.ofMillis(150);
        long start = System.nanoTime();
        try (DataInputStream node = messagesOfB()) {
            Running replay = run(
                    "trace",
                    "replay",
                    "--to=" + NODE_A,
                    trace(messages, between).toString());

            assertThat(indexes(node, messages)).isEqualTo(upTo(messages));
            assertThat(replay.end()).isEqualTo("4 messages sent to the sidecar of a at " + NODE_A + "\n");
        }
        assertThat(Duration.ofNanos(System.nanoTime() - start))
                .isGreaterThanOrEqualTo(between.multipliedBy(messages - 1));
    }

    @Test
    void shouldRecordInOrderWhatIsReplayedFast() throws Exception {
        int messages = 2_000;
        Path recorded = folder.resolve("recorded.gz");
        Running recorder = run("trace", "record", "--node=" + NODE_A, recorded.toString());
        await().atMost(LIMIT).until(() -> Files.exists(recorded));
        String source = trace(messages, Duration.ofHours(1)).toString();
        try (DataInputStream node = messagesOfB()) {
            Running replay = run("trace", "replay", "--fast", "--to=" + NODE_A, source);

            assertThat(indexes(node, messages)).isEqualTo(upTo(messages));
            assertThat(replay.end())
                    .startsWith("2000 messages sent to the sidecar of a")
                    .doesNotContain("dropped");
        }
        String last = "\"index\":\"" + messages + "\"";
        await().atMost(LIMIT)
                .until(() -> run("trace", "print", "--json", recorded.toString())
                        .end()
                        .contains(last));
        recorder.stop.countDown();
        recorder.end();

        // To the other node, as if its sidecar posted.
        List<Long> posted = new CopyOnWriteArrayList<>();
        HttpServer node = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        node.createContext("/raft", exchange -> {
            try (InputStream body = exchange.getRequestBody()) {
                DataInputStream frames = new DataInputStream(body);
                for (int left = Integer.parseInt(exchange.getRequestHeaders().getFirst("Content-Length")); left > 0; ) {
                    Message message = next(frames);
                    left -= Long.BYTES + message.getSerializedSize();
                    posted.add(message.getIndex());
                }
            }
            exchange.sendResponseHeaders(204, -1);
        });
        node.start();
        try {
            String url = "http://127.0.0.1:" + node.getAddress().getPort() + "/raft";
            Running replay = run("trace", "replay", "--fast", "--to=" + url, "--member-id=b", recorded.toString());
            assertThat(replay.end()).startsWith("2000 messages sent to the node of b");
        } finally {
            node.stop(0);
        }
        assertThat(posted).isEqualTo(upTo(messages));
    }

    @Test
    void shouldSayWhyWhenTheTargetIsNoSidecar() throws Exception {
        Running replay =
                run("trace", "replay", "--to=" + PEER_B, trace(1, Duration.ZERO).toString());

        assertThat(replay.status.get(LIMIT.toSeconds(), TimeUnit.SECONDS)).isEqualTo(1);
        assertThat(replay.err.toString(StandardCharsets.UTF_8))
                .startsWith("rafthttp trace replay: --to " + PEER_B + ": it responded with 404");
    }
}
