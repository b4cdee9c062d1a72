package dev.rafthttp.testkit;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A process that {@link Command} has started. It is killed with its descendants when it is closed, or when this JVM ends. Any thread. */
public final class ChildProcess implements AutoCloseable {
    /** For a start or an end. On a busy machine a JVM may need half a minute for either. */
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private static final Set<Process> RUNNING = ConcurrentHashMap.newKeySet();

    static {
        Runtime.getRuntime()
                .addShutdownHook(new Thread(() -> RUNNING.forEach(ChildProcess::killTree), "kill-children"));
    }

    private final Process process;
    private final String command;
    private final @Nullable Path log;

    ChildProcess(Process process, String command, @Nullable Path log) {
        this.process = process;
        this.command = command;
        this.log = log;
        RUNNING.add(process);
        process.onExit().thenAccept(RUNNING::remove);
    }

    /** For its pipes, its handle and its exit status. */
    public Process process() {
        return process;
    }

    public long pid() {
        return process.pid();
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    /** All that it has written to its log so far; empty if it has none. */
    public String output() {
        return log == null ? "" : read(log);
    }

    static String read(Path file) {
        try {
            // Not readString, which fails on a character that is only half written.
            return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Waits until {@code GET /healthz} of its API succeeds. Fails at once, with its output, if it ends before. */
    public ChildProcess awaitHealthy(URI api) {
        HttpClient client = HttpClient.newHttpClient();
        HttpRequest health = HttpRequest.newBuilder(api.resolve("/healthz"))
                .timeout(PATIENCE)
                .build();
        await("/healthz of " + this)
                .atMost(PATIENCE)
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> !isAlive()
                        || client.send(health, BodyHandlers.discarding()).statusCode() == 200);
        if (!isAlive()) {
            throw new Command.FailedException(
                    this + " ended with status " + process.exitValue() + "; it printed\n" + output());
        }
        return this;
    }

    /** Waits for it to end by itself, and returns whether it has. */
    public boolean endsWithin(Duration limit) {
        try {
            return process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new Command.FailedException("interrupted while waiting for " + this, e);
        }
    }

    /**
     * Waits for it to end by itself, and returns its exit status.
     *
     * @throws Command.FailedException with its output, if it has not ended in time
     */
    public int awaitExit(Duration limit) {
        if (!endsWithin(limit)) {
            throw new Command.FailedException(
                    this + " has not ended within " + limit.toSeconds() + " s; it printed\n" + output());
        }
        return process.exitValue();
    }

    /** Sends SIGTERM, and returns its exit status when it has ended. Fails if it does not end. */
    public int terminate() {
        process.destroy();
        return awaitExit(PATIENCE);
    }

    /** Sends SIGKILL to it and its descendants, and returns when it has ended. */
    public void kill() {
        killTree(process);
        // Not interruptible: this also cleans up after a test's timeout.
        process.onExit().orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS).join();
    }

    private static void killTree(Process root) {
        if (root.isAlive()) {
            List<ProcessHandle> descendants = root.descendants().toList();
            root.destroyForcibly();
            descendants.forEach(ProcessHandle::destroyForcibly);
        }
    }

    /** Sends SIGSTOP. The kernel still accepts its connections, and nobody responds. */
    public void suspend() {
        Command.of("kill", "-STOP", pid()).check();
    }

    /** Sends SIGCONT. */
    public void resume() {
        Command.of("kill", "-CONT", pid()).check();
    }

    /** As {@link #kill}. */
    @Override
    public void close() {
        kill();
    }

    @Override
    public String toString() {
        return "process " + pid() + " (" + command + ")";
    }
}
