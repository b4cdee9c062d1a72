package dev.rafthttp.kvstore.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.kvstore.command.StopSignal;
import dev.rafthttp.kvstore.kv.KvNode;
import dev.rafthttp.kvstore.kv.KvStore;
import dev.rafthttp.kvstore.kv.Replica;
import dev.rafthttp.kvstore.load.WriteStats;
import dev.rafthttp.kvstore.load.WriterPool;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.SidecarLauncher;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/**
 * Tests three nodes, each with its own data directory and sidecar process. Sidecar b listens on a Unix socket; sidecar
 * c requires TLS and a token.
 */
@Tag("nodes")
class NodeProcessIT {
    /** A generous timeout, because sidecars can need a minute to connect on a heavily loaded machine. */
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    private static final List<String> NAMES = List.of("a", "b", "c");
    private static final int WRITERS = 64;
    private static final String TOKEN = "node-token";

    private final long seed = System.nanoTime();
    private final List<URI> urls = Stream.generate(FreeUrls::next).limit(9).toList();
    private final String initialCluster = urls(0);
    private final Map<String, ChildProcess> sidecars = new TreeMap<>();
    private final Map<String, NodeProcess> nodes = new ConcurrentSkipListMap<>();
    private final StopSignal stop = new StopSignal();
    private final HttpClient http = HttpClient.newBuilder()
            .followRedirects(HttpClient.Redirect.NORMAL)
            .connectTimeout(Duration.ofSeconds(10))
            .build();

    /** Contains the sidecar logs. Kept if the test fails. */
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @BeforeEach
    void issueCredentials() throws IOException {
        TestCa ca = new TestCa("sidecar CA");
        TestCa.Issued issued = ca.issue("sidecar", "127.0.0.1");
        Files.writeString(directory.resolve("ca.pem"), ca.pem());
        Files.writeString(directory.resolve("certificate.pem"), issued.certificatePem());
        Files.writeString(directory.resolve("key.pem"), issued.keyPem());
        Files.writeString(directory.resolve("token"), TOKEN);
    }

    @AfterEach
    void close() {
        stop.raise();
        nodes.values().forEach(NodeProcess::close);
        sidecars.values().forEach(ChildProcess::close);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void shouldStopEmptiedMembersAndKeepOtherData(int emptied) throws Exception {
        for (String name : NAMES) {
            startSidecar(name);
        }
        startNewCluster();
        put("c", "key", "value");
        await().atMost(TIMEOUT).until(() -> get("c", "/kv/key").statusCode() == 200);
        NAMES.forEach(name -> nodes.remove(name).close());
        List<String> lost = NAMES.subList(0, emptied);
        for (String name : lost) {
            Files.move(directory.resolve("data-" + name), directory.resolve("lost-" + name));
        }

        List<CompletableFuture<?>> starts =
                lost.stream().<CompletableFuture<?>>map(this::startAsync).toList();
        await().atMost(TIMEOUT)
                .ignoreExceptions()
                .until(() -> get("a", "/healthz").statusCode() == 200);
        assertThat(get("a", "/readyz").statusCode()).isEqualTo(503);
        NAMES.subList(emptied, 3).forEach(this::startNode);

        for (CompletableFuture<?> start : starts) {
            assertThat(start)
                    .failsWithin(TIMEOUT)
                    .withThrowableThat()
                    .withMessageContainingAll("has lost its data", "a new cluster");
        }
        for (String name : lost) {
            assertThat(directory.resolve("data-" + name)).isDirectoryNotContaining("glob:**/store*");
        }
        if (emptied == 2) {
            Files.move(directory.resolve("data-b"), directory.resolve("emptied-b"));
            Files.move(directory.resolve("lost-b"), directory.resolve("data-b"));
            startNode("b");
        }
        await().atMost(TIMEOUT).until(() -> get("c", "/kv/key").body().equals("value"));
    }

    private void startNewCluster() {
        NAMES.stream()
                .map(this::startAsync)
                .toList()
                .forEach(start -> assertThat(start).succeedsWithin(TIMEOUT));
    }

    private CompletableFuture<NodeProcess> startAsync(String name) {
        return CompletableFuture.supplyAsync(() -> startNode(name), task -> new Thread(task).start());
    }

    @Test
    void shouldLoseNoWritesWhenNodesAndSidecarsRestart() throws Exception {
        for (String name : NAMES) {
            startSidecar(name);
        }
        startNewCluster();
        await().atMost(TIMEOUT).untilAsserted(() -> {
            for (String name : NAMES) {
                assertThat(get(name, "/readyz").statusCode()).as(name).isEqualTo(200);
            }
        });
        for (String name : NAMES) {
            put(name, "through-" + name, "value-" + name);
        }
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
        WriteStats stats = new WriteStats();
        WriterPool load = new WriterPool(WRITERS, this::leaderStore, stats, timer, seed);
        load.start();

        restartFollowerFromSnapshot();
        restartLeaderSidecar(stats);
        killAndRestartLeader(stats);
        stopAndRestartLeader(stats);

        load.stop();
        await().atMost(TIMEOUT).until(load::isDone);
        timer.shutdownNow();
        await().atMost(TIMEOUT).until(this::isConverged);
        List<Replica> replicas = replicas();
        assertThat(load.failures()).as("seed %d", seed).isEmpty();
        assertThat(stats.violations()).as("seed %d", seed).isEmpty();
        assertThat(Replica.differences(replicas)).as("seed %d", seed).isEmpty();
        assertThat(load.missingFrom(replicas.get(0).entries()))
                .as("seed %d", seed)
                .isEmpty();
        assertThat(nodes.values())
                .as("node failures")
                .allSatisfy(process -> assertThat(process.failure()).isEmpty());
        await().atMost(TIMEOUT).untilAsserted(() -> assertAllMembersServe(replicas.get(0)));

        List.copyOf(nodes.keySet()).forEach(name -> nodes.remove(name).close());
        NAMES.forEach(this::startNode);
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(replicas())
                        .as("state recovered from disk")
                        .extracting(Replica::digest)
                        .containsOnly(replicas.get(0).digest()));
    }

    @Test
    void shouldCatchUpWhenStoreExceedsSidecarHeap() throws Exception {
        for (String name : NAMES) {
            startSidecar(name);
        }
        startNewCluster();
        String leader = awaitLeader();
        String follower =
                NAMES.stream().filter(name -> !name.equals(leader)).findFirst().orElseThrow();
        nodes.remove(follower).close();
        // More than a sidecar's heap, but less than the eighth of this JVM's at which a node compacts its log.
        String value = "x".repeat(512 << 10);
        for (int i = 0; i < 140; i++) {
            put(leader, "large-" + i, value);
        }

        // Catch up from the log.
        startNode(follower);
        await().atMost(TIMEOUT).until(this::isConverged);
        assertThat(node(follower).snapshotInstalls()).isZero();

        // Catch up from a snapshot.
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
        WriterPool load = new WriterPool(WRITERS, this::leaderStore, new WriteStats(), timer, seed);
        load.start();
        String restarted = stopFollowerUntilItNeedsSnapshot();
        load.stop();
        await().atMost(TIMEOUT).until(load::isDone);
        timer.shutdownNow();
        startNode(restarted);
        await().atMost(TIMEOUT).until(() -> isConverged() && node(restarted).snapshotInstalls() > 0);
        assertThat(Replica.differences(replicas())).isEmpty();
    }

    private List<Replica> replicas() {
        return nodes.values().stream().map(process -> process.node().replica()).toList();
    }

    private void restartFollowerFromSnapshot() {
        NodeProcess restarted = startNode(stopFollowerUntilItNeedsSnapshot());

        await().atMost(TIMEOUT).until(() -> restarted.node().snapshotInstalls() > 0);
    }

    /** Stops a follower and returns its name once the leader has compacted the entries that the follower is missing. */
    private String stopFollowerUntilItNeedsSnapshot() {
        String leader = awaitLeader();
        String follower =
                NAMES.stream().filter(name -> !name.equals(leader)).findFirst().orElseThrow();
        NodeProcess stopped = nodes.remove(follower);
        long appliedIndex = stopped.node().appliedIndex();
        stopped.close();
        // After a snapshot, MicroRaft retains some entries for lagging followers: one tenth of the number of entries
        // between snapshots.
        long requiredSnapshotIndex = appliedIndex + KvNode.SNAPSHOT_EVERY / 5;
        await().atMost(TIMEOUT)
                .until(() -> leader().map(nodes::get)
                        .filter(process -> process.node().snapshotIndex() > requiredSnapshotIndex)
                        .isPresent());
        return follower;
    }

    private void restartLeaderSidecar(WriteStats stats) throws Exception {
        String leader = awaitLeader();
        sidecars.remove(leader).close();
        awaitMoreWrites(stats);
        assertThat(get(leader, "/healthz").statusCode()).isEqualTo(200);
        await().atMost(TIMEOUT)
                .untilAsserted(
                        () -> assertThat(get(leader, "/readyz").body()).contains("not connected to the sidecar"));

        startSidecar(leader);

        await().atMost(TIMEOUT)
                .untilAsserted(
                        () -> assertThat(get(leader, "/readyz").statusCode()).isEqualTo(200));
    }

    private void killAndRestartLeader(WriteStats stats) {
        String leader = awaitLeader();
        NodeProcess killed = nodes.remove(leader);
        // Close the Raft node first to prevent a leadership transfer.
        killed.node().close();
        killed.close();
        awaitMoreWrites(stats);

        startNode(leader);
        awaitMoreWrites(stats);
    }

    /** Stops the leader gracefully. Retries because the leadership transfer can time out on a loaded machine. */
    private void stopAndRestartLeader(WriteStats stats) {
        await("leadership transfer on shutdown").atMost(TIMEOUT).until(() -> {
            String leader = awaitLeader();
            NodeProcess stopped = nodes.remove(leader);
            int term = stopped.node().term();
            stopped.close();
            startNode(leader);
            awaitMoreWrites(stats);
            return stopped.node().term() > term;
        });
    }

    private void awaitMoreWrites(WriteStats stats) {
        long target = stats.acknowledgedCount() + 10 * WRITERS;
        await().atMost(TIMEOUT)
                .untilAsserted(() ->
                        assertThat(stats.acknowledgedCount()).as(this::state).isGreaterThan(target));
    }

    /** Returns the Raft state of each node, for failure messages. */
    private String state() {
        StringBuilder state = new StringBuilder();
        nodes.forEach((name, process) -> {
            KvNode node = process.node();
            state.append(String.format(
                    "%n%s: %s, term %d, leader %s, applied %d",
                    name, node.isLeader() ? "leader" : "follower", node.term(), node.leader(), node.appliedIndex()));
        });
        return state.append(System.lineSeparator()).toString();
    }

    /** Asserts that every member serves the contents of {@code replica} over HTTP. */
    private void assertAllMembersServe(Replica replica) throws Exception {
        for (String name : NAMES) {
            JsonObject status = json(get(name, "/status"));
            assertThat(status.get("name").getAsString()).isEqualTo(name);
            assertThat(status.get("id").getAsString()).isEqualTo(node(name).id().toString());
            assertThat(status.get("digest").getAsString()).isEqualTo(replica.digest());
            assertThat(status.get("keys").getAsInt())
                    .isEqualTo(replica.entries().size());
            assertThat(status.get("leader").getAsString())
                    .isEqualTo(node(awaitLeader()).id().toString());
            JsonObject entries = json(get(name, "/kv/"));
            assertThat(entries.size()).isEqualTo(replica.entries().size());
            for (String through : NAMES) {
                assertThat(entries.get("through-" + through).getAsString()).isEqualTo("value-" + through);
            }
        }
    }

    private KvNode node(String name) {
        return Optional.ofNullable(nodes.get(name)).orElseThrow().node();
    }

    private Optional<KvStore> leaderStore() {
        return leader().map(nodes::get).map(NodeProcess::node);
    }

    /** Waits for a leader, because a loaded machine can trigger an election at any time. */
    private String awaitLeader() {
        return await().atMost(TIMEOUT).until(this::leader, Optional::isPresent).orElseThrow();
    }

    private Optional<String> leader() {
        return nodes.entrySet().stream()
                .filter(each -> each.getValue().node().isLeader())
                .max(Comparator.comparingInt(each -> each.getValue().node().term()))
                .map(Map.Entry::getKey);
    }

    private boolean isConverged() {
        return nodes.values().stream()
                        .map(process -> process.node().appliedIndex())
                        .distinct()
                        .count()
                == 1;
    }

    private void startSidecar(String name) throws IOException {
        SidecarLauncher sidecar = SidecarLauncher.named(name)
                .options("--initial-cluster=" + initialCluster)
                .listenNode(sidecarUrl(name))
                .snapshotDir(directory.resolve("snapshots-" + name));
        if (hasTls(name)) {
            sidecar.options(
                    "--node-cert-file=" + directory.resolve("certificate.pem"),
                    "--node-key-file=" + directory.resolve("key.pem"),
                    "--node-token-file=" + directory.resolve("token"));
        }
        Path log = directory.resolve("sidecar-" + name + ".log");
        sidecars.put(name, sidecar.fromClassPath("-Xmx64m").start(log));
    }

    private static boolean hasTls(String name) {
        return name.equals("c");
    }

    private NodeProcess startNode(String name) {
        List<String> options = new ArrayList<>(List.of(
                "--name=" + name,
                "--initial-cluster=" + initialCluster,
                "--node=" + sidecarUrl(name),
                "--data-dir=" + directory.resolve("data-" + name),
                "--listen-kv=" + kvUrl(name),
                "--kv-urls=" + urls(6)));
        if (hasTls(name)) {
            options.add("--node-token-file=" + directory.resolve("token"));
            options.add("--node-trusted-ca-file=" + directory.resolve("ca.pem"));
        }
        NodeCommand command = CommandLine.populateCommand(new NodeCommand(stop), options.toArray(String[]::new));
        NodeProcess process = new NodeProcess(command.options(), stop);
        try {
            process.start();
        } catch (RuntimeException e) {
            process.close();
            throw e;
        }
        nodes.put(name, process);
        return process;
    }

    private URI sidecarUrl(String name) {
        if (name.equals("b")) {
            return URI.create("unix:" + directory.resolve("b.sock"));
        }
        String url = url(3 + NAMES.indexOf(name));
        return URI.create(hasTls(name) ? url.replace("http:", "https:") : url);
    }

    private URI kvUrl(String name) {
        return URI.create(url(6 + NAMES.indexOf(name)));
    }

    private String urls(int first) {
        return NAMES.stream()
                .map(name -> name + "=" + url(first + NAMES.indexOf(name)))
                .collect(Collectors.joining(","));
    }

    private String url(int number) {
        return urls.get(number).toString();
    }

    /** Sends a PUT to the given member, retrying until it is acknowledged. */
    private void put(String name, String key, String value) {
        HttpRequest request = HttpRequest.newBuilder(kvUrl(name).resolve("/kv/" + key))
                .PUT(BodyPublishers.ofString(value))
                .build();
        await().atMost(TIMEOUT)
                .until(() -> http.send(request, BodyHandlers.discarding()).statusCode() == 204);
    }

    private HttpResponse<String> get(String name, String path) throws IOException, InterruptedException {
        return http.send(HttpRequest.newBuilder(kvUrl(name).resolve(path)).build(), BodyHandlers.ofString());
    }

    private static JsonObject json(HttpResponse<String> response) {
        return JsonParser.parseString(response.body()).getAsJsonObject();
    }
}
