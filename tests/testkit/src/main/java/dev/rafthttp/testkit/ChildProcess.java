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

/**
 * A process started by {@link Command}. The process and its descendants are killed on close or when this JVM exits.
 * Thread-safe.
 */
public final class ChildProcess implements AutoCloseable {
    /** The timeout for startup and shutdown. On a busy machine, a JVM can take 30 s to start or to exit. */
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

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

    /** Fails the current test if an assertion has failed in a process, even if the test expects no more of it. */
    static void checkAssertions(String command, String output) {
        output.lines()
                .filter(line -> line.contains("invariant violated: "))
                .findFirst()
                .ifPresent(line -> ErrorCheck.record(line + " in " + command, null));
    }

    private void checkAssertions() {
        if (log != null && Files.isRegularFile(log)) {
            checkAssertions(command, output());
        }
    }

    /** Returns the underlying process. */
    public Process process() {
        return process;
    }

    public long pid() {
        return process.pid();
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    /** Returns the current contents of the log file, or an empty string if there is none. */
    public String output() {
        return log == null ? "" : read(log);
    }

    static String read(Path file) {
        try {
            // Avoid Files.readString, which throws if the last character has been only partially written.
            return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Waits until {@code GET /healthz} succeeds. Fails immediately with the process output if the process exits. */
    public ChildProcess awaitHealthy(URI api) {
        HttpClient client = HttpClient.newHttpClient();
        HttpRequest health =
                HttpRequest.newBuilder(api.resolve("/healthz")).timeout(TIMEOUT).build();
        await("/healthz of " + this)
                .atMost(TIMEOUT)
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> !isAlive()
                        || client.send(health, BodyHandlers.discarding()).statusCode() == 200);
        if (!isAlive()) {
            throw new Command.FailedException(
                    this + " exited with status " + process.exitValue() + "; output:\n" + output());
        }
        return this;
    }

    /** Returns whether the process exits within the timeout. */
    public boolean exitsWithin(Duration limit) {
        try {
            return process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new Command.FailedException("interrupted while waiting for " + this, e);
        }
    }

    /**
     * Waits for the process to exit and returns its status.
     *
     * @throws Command.FailedException on timeout; the message includes the process output
     */
    public int awaitExit(Duration limit) {
        if (!exitsWithin(limit)) {
            throw new Command.FailedException(
                    this + " did not exit within " + limit.toSeconds() + " s; output:\n" + output());
        }
        checkAssertions();
        return process.exitValue();
    }

    /** Sends SIGTERM, waits for the process to exit, and returns its status. Throws on timeout. */
    public int terminate() {
        process.destroy();
        return awaitExit(TIMEOUT);
    }

    /** Sends SIGKILL to the process and its descendants and waits for the process to exit. */
    public void kill() {
        killTree(process);
        // Wait uninterruptibly because this also runs as cleanup after a test timeout.
        process.onExit().orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
        checkAssertions();
    }

    private static void killTree(Process root) {
        if (root.isAlive()) {
            List<ProcessHandle> descendants = root.descendants().toList();
            root.destroyForcibly();
            descendants.forEach(ProcessHandle::destroyForcibly);
        }
    }

    /** Sends SIGSTOP. The kernel continues to accept connections for the process. */
    public void suspend() {
        Command.of("kill", "-STOP", pid()).check();
    }

    /** Sends SIGCONT. */
    public void resume() {
        Command.of("kill", "-CONT", pid()).check();
    }

    /** Equivalent to {@link #kill}. */
    @Override
    public void close() {
        kill();
    }

    @Override
    public String toString() {
        return "process " + pid() + " (" + command + ")";
    }
}
