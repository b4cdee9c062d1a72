package dev.rafthttp.bench.link;

import static org.awaitility.Awaitility.await;

import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.SidecarLauncher;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A {@code bin/rafthttp sidecar} process started from this checkout. */
public final class SidecarProcess implements AutoCloseable {
    static final long CLUSTER = 1;
    static final Duration START_TIMEOUT = Duration.ofMinutes(2);

    private static final Path CHECKOUT_LAUNCHER = Checkout.resolve("bin/rafthttp");
    private static final Duration BUILD_TIMEOUT = Duration.ofMinutes(20);
    private static final Pattern ATTACHED_LANES = Pattern.compile("\"(?:msgapp|message)\": \\{\\s*\"attached\": true");
    private static final int LANES = 2;

    private final URI node = FreeUrls.next();

    /** Each sidecar needs its own working directory because several pairs of sidecars may run concurrently. */
    private final TemporaryDirectory directory;

    private final ChildProcess process;

    /** Starts the sidecar for one member in a working directory that it deletes on close. See {@link #launcher}. */
    SidecarProcess(int index, List<URI> peers, TemporaryDirectory directory) {
        this.directory = directory;
        process = launcher(index, peers, node)
                .fromScript(CHECKOUT_LAUNCHER)
                .in(directory.path())
                .startInherited();
    }

    /**
     * Returns a member's sidecar with the options that all benchmarks use.
     *
     * @param peers the peer URLs of all members, in member ID order starting at 1. HTTPS enables mutual TLS
     * @param api the node API URL
     */
    public static SidecarLauncher launcher(int index, List<URI> peers, URI api) {
        return SidecarLauncher.member(Integer.toHexString(index + 1), Long.toHexString(CLUSTER))
                .peers(peers)
                .listenNode(api)
                .options(peers.get(index).getScheme().equals("https") ? Certificates.sidecarOptions() : List.of())
                .options("--node-allow-unauthenticated-clients", "--log-level=warn");
    }

    /** Returns an unused peer URL for each member. */
    public static List<URI> peerUrls(int members, boolean hasTls) {
        return Stream.generate(FreeUrls::next)
                .limit(members)
                .map(url -> hasTls ? URI.create("https://" + url.getAuthority()) : url)
                .toList();
    }

    public ProcessHandle handle() {
        return process.process().toHandle();
    }

    /** Returns the node API URL. */
    public URI node() {
        return node;
    }

    /** Waits until both streams to the peer are attached. */
    void awaitAttached() {
        awaitStatus(
                "streams", status -> ATTACHED_LANES.matcher(status).results().count() == LANES);
    }

    /** Waits until the node API responds. */
    void awaitListening() {
        awaitStatus("API", status -> true);
    }

    private void awaitStatus(String description, Predicate<String> condition) {
        HttpClient http = HttpClient.newHttpClient();
        HttpRequest status = HttpRequest.newBuilder(node.resolve("/v1/status"))
                .timeout(START_TIMEOUT)
                .build();
        await("sidecar " + description + " to be ready at " + node)
                .atMost(START_TIMEOUT)
                .failFast(process + " exited unexpectedly", () -> !process.isAlive())
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> condition.test(
                        http.send(status, BodyHandlers.ofString()).body()));
    }

    @Override
    public void close() {
        try (directory;
                process) {
            process.terminate();
        }
    }

    /** Rebuilds the distribution if it is out of date, so that the build does not run during a measurement. */
    public static void build() {
        Command.of(CHECKOUT_LAUNCHER, "sidecar", "--help")
                .timeout(BUILD_TIMEOUT)
                .check();
    }

    /** Installs the distribution with a startup cache, as in production, and returns the launcher path. */
    public static Path install() {
        build();
        Path home = Checkout.resolve("tests/bench/target/rafthttp");
        Command.of("rm", "-rf", home).check();
        Command.of("cp", "-R", Checkout.resolve("apps/dist/target/rafthttp"), home)
                .check();
        Command.of(home.resolve("bin/create-cache")).timeout(BUILD_TIMEOUT).check();
        return home.resolve("bin/rafthttp");
    }
}
