package dev.rafthttp.system.clients;

import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.system.Loopback;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.testkit.RawConnection;
import dev.rafthttp.testkit.SidecarLauncher;
import dev.rafthttp.testkit.StoreLauncher;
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
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.function.Executable;

/** A member of an example key-value store, consisting of a node process and a sidecar process. */
final class RaftMember implements AutoCloseable {
    /** A generous timeout, because an operation that normally needs a second can need a minute on a loaded machine. */
    static final Duration TIMEOUT = Duration.ofMinutes(3);

    private static final String HEAP = "-Xmx128m";
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private final String id;
    private final URI sidecarUrl;
    private final URI kvUrl = FreeUrls.next();
    private final Path directory;
    private URI peers = FreeUrls.next();
    private @Nullable ChildProcess sidecar;
    private @Nullable ChildProcess node;

    /** Creates a member that stores its data and logs in a subdirectory of {@code directory}. */
    RaftMember(String id, Path directory) throws IOException {
        this(id, directory, FreeUrls.next());
    }

    /** Creates a member whose node connects to the sidecar at {@code sidecarUrl}. */
    RaftMember(String id, Path directory, URI sidecarUrl) throws IOException {
        this.sidecarUrl = sidecarUrl;
        this.id = id;
        this.directory = Files.createDirectories(directory.resolve(id));
    }

    String id() {
        return id;
    }

    /** Returns the URL on which the sidecar listens for peers. */
    URI peers() {
        return peers;
    }

    URI sidecarUrl() {
        return sidecarUrl;
    }

    /** Sets the peer URL to use the next time the sidecar starts. */
    void moveTo(URI url) {
        peers = url;
    }

    void startSidecar(String... extraArgs) {
        startSidecar(launcher(peers, extraArgs).fromClassPath(HEAP));
    }

    /**
     * Starts the sidecar with the C2 compiler enabled, because its intrinsics speed up computing checksums for large
     * snapshots.
     */
    void startOptimizedSidecar(String... extraArgs) {
        startSidecar(launcher(peers, extraArgs).fromClassPath(HEAP, Jvm.C2));
    }

    /** Starts the sidecar with the given advertised peer URL, such as that of a proxy. */
    void startSidecar(URI advertised) {
        startSidecar(launcher(advertised).fromClassPath(HEAP));
    }

    /** Starts the sidecar in a network namespace. The node must connect over a Unix socket. */
    void startSidecar(Loopback network, String... extraArgs) {
        startSidecar(Command.of(
                network.command(launcher(peers, extraArgs).fromClassPath(HEAP).words())));
    }

    /** Starts the sidecar from a different build, using the same directories. */
    void startSidecar(Path script, String... extraArgs) {
        startSidecar(launcher(peers, extraArgs)
                .fromScript(script)
                .env("JAVA_OPTS", HEAP)
                .env("XDG_CACHE_HOME", directory.resolve("cache")));
    }

    private void startSidecar(Command command) {
        sidecar = command.start(directory.resolve("sidecar.log"));
    }

    private SidecarLauncher launcher(URI advertised, String... extraArgs) {
        return SidecarLauncher.member(id, StoreLauncher.CLUSTER_ID)
                .peer(id, advertised)
                .options("--listen-peer-urls=" + peers)
                .listenNode(sidecarUrl)
                .snapshotDir(directory.resolve("snapshots"))
                .options(extraArgs);
    }

    /** Opens a session in place of the node, retrying until the sidecar has started. */
    TestNode attach() {
        return await("a session (logs in " + directory + ")")
                .atMost(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> TestNode.attach(sidecarUrl, MemberId.parse(id), new ClusterId(1)), Objects::nonNull);
    }

    /** Returns a curl command that calls the sidecar API over its Unix socket. */
    Command curl(String path, String... options) {
        List<String> command = new ArrayList<>(
                List.of("curl", "-sSf", "--unix-socket", sidecarUrl.getPath(), "http://localhost" + path));
        command.addAll(List.of(options));
        return Command.of(command);
    }

    /** Fetches JSON from the sidecar API over its Unix socket, retrying until the sidecar has started. */
    JsonObject sidecarJson(String path) {
        Command.Result response = await("GET " + path + " on sidecar (logs in " + directory + ")")
                .atMost(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .until(() -> curl(path).run(), result -> result.status() == 0);
        return JsonParser.parseString(response.stdout()).getAsJsonObject();
    }

    /** Returns the types of which the sidecar has merged messages. */
    Stream<String> mergedTypes() {
        HttpRequest request =
                HttpRequest.newBuilder(sidecarUrl.resolve("/v1/status")).build();
        JsonObject merged = JsonParser.parseString(
                        HTTP.sendAsync(request, BodyHandlers.ofString()).join().body())
                .getAsJsonObject()
                .getAsJsonObject("node")
                .getAsJsonObject("merged");
        return merged.keySet().stream().filter(type -> merged.get(type).getAsLong() > 0);
    }

    /** Sends SIGTERM to the sidecar, and returns its exit status. */
    int terminateSidecar() {
        return Objects.requireNonNull(sidecar).terminate();
    }

    void killSidecar() {
        if (sidecar != null) {
            sidecar.close();
        }
    }

    /** Starts the node. {@code members} is a comma-separated list of {@code ID=URL} pairs. */
    void startNode(Path program, String members, String... extraArgs) throws IOException {
        node = new StoreLauncher(id, directory.resolve("data"), kvUrl)
                .command(program, sidecarUrl.toString(), members, List.of(extraArgs))
                .start(directory.resolve("node.log"));
    }

    /** Sends SIGTERM to both processes at the same time, and returns their exit statuses. */
    List<Integer> terminate() {
        List<ChildProcess> both = List.of(Objects.requireNonNull(sidecar), Objects.requireNonNull(node));
        both.forEach(each -> each.process().destroy());
        return both.stream().map(each -> each.awaitExit(TIMEOUT)).toList();
    }

    /** Suspends the node process while {@code action} runs, simulating a loaded machine. */
    void whileNodeIsSuspended(Executable action) throws Throwable {
        Objects.requireNonNull(node).suspend();
        try {
            action.execute();
        } finally {
            node.resume();
        }
    }

    /** Opens a connection to the store's API. */
    RawConnection connect() throws IOException {
        return RawConnection.to(kvUrl).readTimeout(TIMEOUT);
    }

    void killNode() {
        if (node != null) {
            node.kill();
        }
    }

    /** Waits for the node to exit and returns its exit status. */
    int awaitNodeExit() throws InterruptedException {
        return Objects.requireNonNull(node).awaitExit(TIMEOUT);
    }

    HttpResponse<String> request(String method, String path, String body) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(kvUrl.resolve(path))
                .method(method, BodyPublishers.ofString(body))
                .timeout(Duration.ofSeconds(10))
                .build();
        return HTTP.send(request, BodyHandlers.ofString());
    }

    /**
     * Retries an idempotent request until the status is 200, and returns the response body. Requests fail while there
     * is no leader.
     */
    String requestUntilOk(String method, String path, String body) {
        return await(method + " " + path + " on member (logs in " + directory + ")")
                .atMost(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> request(method, path, body), response -> response.statusCode() == 200)
                .body();
    }

    JsonObject status() {
        return JsonParser.parseString(requestUntilOk("GET", "/status", "")).getAsJsonObject();
    }

    long applied() {
        return status().get("applied").getAsLong();
    }

    /** Returns the ID of the current leader as seen by this member, or "0" if there is none. */
    String leader() {
        return status().get("leader").getAsString();
    }

    @Override
    public void close() {
        killNode();
        killSidecar();
    }

    @Override
    public String toString() {
        return "member " + id + " at " + kvUrl;
    }

    /** Writes a key once. Throws unless the store acknowledges the write. */
    void put(String key, String value) throws IOException, InterruptedException {
        int status = request("PUT", "/kv/" + key, value).statusCode();
        if (status != 200 && status != 204) {
            throw new IOException("failed to put " + key + " on " + this + ": status " + status);
        }
    }
}
