package dev.rafthttp.bench.link;

import dev.rafthttp.testkit.Checkout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A sidecar or a relay in its own process, and the URL of its HTTP API. */
public final class ServiceProcess implements AutoCloseable {
    private static final long START_NANOS = TimeUnit.SECONDS.toNanos(60);
    private static final long LOOK_EVERY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long END_SECONDS = 10;
    private static final Pattern ATTACHED_LANES = Pattern.compile("\"(?:msgapp|message)\": \\{\\s*\"attached\": true");
    private static final int LANES = 2;

    private final Process process;
    private final URI node;

    /** Its own folder, because several pairs may run at the same time. */
    private final Path folder;

    /**
     * Starts {@code bin/rafthttp} with a command and its options.
     *
     * @param javaOptions of the JVM, separated by spaces
     */
    public ServiceProcess(String service, List<String> options, String javaOptions) {
        node = freeUrl();
        try {
            folder = Files.createTempDirectory("rafthttp-bench-" + service);
            List<String> command =
                    new ArrayList<>(List.of(Checkout.resolve("bin/rafthttp").toString(), service));
            command.addAll(options);
            command.addAll(List.of("--listen-node=" + node, "--log-level=warn"));
            ProcessBuilder builder = new ProcessBuilder(command)
                    .directory(folder.toFile())
                    .redirectOutput(ProcessBuilder.Redirect.INHERIT)
                    .redirectError(ProcessBuilder.Redirect.INHERIT);
            builder.environment().merge("RAFTHTTP_JAVA_OPTS", javaOptions, (given, more) -> given + " " + more);
            process = builder.start();
        } catch (IOException e) {
            throw new UncheckedIOException("the " + service + " does not start", e);
        }
        // This ends the process even if the measurement is interrupted.
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroy, "end-" + service));
    }

    /** A URL on loopback at which nothing listens. */
    public static URI freeUrl() {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return URI.create("http://127.0.0.1:" + socket.getLocalPort());
        } catch (IOException e) {
            throw new UncheckedIOException("no port is free", e);
        }
    }

    public ProcessHandle handle() {
        return process.toHandle();
    }

    /** Where the node, or the user of a relay, reaches its API. */
    public URI node() {
        return node;
    }

    /** Waits until both streams of a sidecar to its peer are open. */
    void awaitAttached() {
        HttpClient http = HttpClient.newHttpClient();
        HttpRequest status = HttpRequest.newBuilder(node.resolve("/v1/status")).build();
        long end = System.nanoTime() + START_NANOS;
        while (System.nanoTime() - end < 0 && process.isAlive()) {
            try {
                Matcher lanes = ATTACHED_LANES.matcher(
                        http.send(status, BodyHandlers.ofString()).body());
                if (lanes.results().count() == LANES) {
                    return;
                }
            } catch (IOException notYet) {
                LockSupport.parkNanos(LOOK_EVERY_NANOS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                break;
            }
        }
        throw new IllegalStateException("the sidecar at " + node + " has no streams to its peer");
    }

    @Override
    public void close() {
        process.destroy();
        try {
            if (!process.waitFor(END_SECONDS, TimeUnit.SECONDS)) {
                process.destroyForcibly().waitFor();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        delete(folder);
    }

    private static void delete(Path folder) {
        try (Stream<Path> found = Files.walk(folder)) {
            for (Path each : found.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(each);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(folder + " cannot be deleted", e);
        }
    }
}
