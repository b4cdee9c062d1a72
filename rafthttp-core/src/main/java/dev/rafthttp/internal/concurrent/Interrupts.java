package dev.rafthttp.internal.concurrent;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/**
 * Enforces that an interrupt belongs to its thread's owner. A caller's interrupt flag survives our methods. A flag that
 * user code sets on one of our threads is cleared, because it would fail the next callback or close the next channel.
 */
public final class Interrupts {
    private static final ThreadLocal<Boolean> OWNED = ThreadLocal.withInitial(() -> false);

    private Interrupts() {}

    /** Code that returns a value. */
    public interface Call<T, E extends Exception> {
        T call() throws E;
    }

    /** A wait that returns whether its condition was met in time. */
    public interface TimedWait {
        boolean await(long timeout, TimeUnit unit) throws InterruptedException;
    }

    /** Runs a task during which the current thread counts as ours. */
    public static void runAsOwner(Runnable task) {
        boolean before = OWNED.get();
        OWNED.set(true);
        try {
            task.run();
        } finally {
            OWNED.set(before);
        }
    }

    public static boolean isSet() {
        return Thread.currentThread().isInterrupted();
    }

    /** Clears the flag after user code that never runs on a caller's thread. */
    public static void clear() {
        Thread.interrupted();
    }

    /**
     * Restores the flag after user code. On a caller's thread a new interrupt remains, because it may come from the
     * thread's owner.
     *
     * @param wasSet the result of {@link #isSet} before the user code ran
     */
    public static void restore(boolean wasSet) {
        if (wasSet) {
            Thread.currentThread().interrupt();
        } else if (isSet() && (OWNED.get() || IoThread.isCurrent())) {
            clear();
        }
    }

    /**
     * Sets the flag if user code has cleared it by throwing {@link InterruptedException}, which Kotlin and Scala can do
     * from any method. Call before {@link #restore}.
     */
    public static void setIfThrown(Throwable failure) {
        if (failure instanceof InterruptedException) {
            Thread.currentThread().interrupt();
        }
    }

    /** Calls user code, and then {@linkplain #restore restores} the flag. */
    public static <T, E extends Exception> T callUserCode(Call<T, E> code) throws E {
        boolean wasSet = isSet();
        try {
            return code.call();
        } catch (Throwable e) {
            setIfThrown(e);
            throw e;
        } finally {
            restore(wasSet);
        }
    }

    /** Runs a task that may call user code, and then {@linkplain #restore restores} the flag. */
    public static void runUserCode(Runnable task) {
        boolean wasSet = isSet();
        try {
            task.run();
        } catch (Throwable e) {
            setIfThrown(e);
            throw e;
        } finally {
            restore(wasSet);
        }
    }

    /**
     * Runs a task with the flag cleared, and sets it again afterward. An interrupt that arrives meanwhile may fail the
     * task, and is preserved too.
     */
    public static void deferDuring(Runnable task) {
        boolean interrupted = Thread.interrupted();
        try {
            task.run();
        } catch (Throwable e) {
            for (Throwable cause = e; cause != null; cause = cause.getCause()) {
                interrupted |= cause instanceof InterruptedException;
            }
            throw e;
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Waits despite interrupts, and preserves the flag. Returns false on a timeout. */
    public static boolean awaitUninterruptibly(long millis, TimedWait wait) {
        long start = System.nanoTime();
        boolean interrupted = false;
        try {
            while (true) {
                try {
                    return wait.await(
                            TimeUnit.MILLISECONDS.toNanos(millis) - (System.nanoTime() - start), TimeUnit.NANOSECONDS);
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /**
     * Runs a task on a new thread, waits for it, and rethrows its failure. This is for stopping Jetty's components,
     * which consume an interrupt and then remain partly running.
     */
    public static void runUninterruptibly(String threadName, Runnable task) {
        try {
            CompletableFuture.runAsync(task, work -> new Thread(work, threadName).start())
                    .join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }
}
