package dev.rafthttp.chaos;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Supplier;

/**
 * Cleans up when a signal ends the JVM. Thread-safe.
 *
 * <p>The tests' threads keep running during a shutdown. They would start containers again, and report the removed ones
 * as failures. Their Docker commands therefore share a lock, which the shutdown hook acquires and never releases.
 */
final class Shutdown {
    private static final ReadWriteLock COMMANDS = new ReentrantReadWriteLock(true);
    private static final Set<Runnable> CLEANUPS = ConcurrentHashMap.newKeySet();

    static {
        Runtime.getRuntime().addShutdownHook(new Thread(Shutdown::cleanUp, "remove-containers"));
    }

    private Shutdown() {}

    static void register(Runnable cleanup) {
        CLEANUPS.add(cleanup);
    }

    static void unregister(Runnable cleanup) {
        CLEANUPS.remove(cleanup);
    }

    /** Runs a command and returns its output. During a shutdown, blocks until the JVM halts instead. */
    static String guard(Supplier<String> command) {
        COMMANDS.readLock().lock();
        try {
            return command.get();
        } finally {
            COMMANDS.readLock().unlock();
        }
    }

    /** Runs a command of a cleanup. The testkit's {@code Command} cannot, because a shutdown kills its processes. */
    static void execute(List<String> command) {
        try {
            Process process =
                    new ProcessBuilder(command).redirectErrorStream(true).start();
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            if (process.onExit().join().exitValue() != 0) {
                System.err.println(String.join(" ", command) + " failed: " + output.strip());
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot run " + String.join(" ", command), e);
        }
    }

    private static void cleanUp() {
        COMMANDS.writeLock().lock();
        CLEANUPS.forEach(Runnable::run);
    }
}
