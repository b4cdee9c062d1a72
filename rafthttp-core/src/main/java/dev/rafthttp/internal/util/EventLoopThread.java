package dev.rafthttp.internal.util;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Lets code on a selector thread defer its writes until all ready connections have been read. Messages to the same
 * destination can then be combined into one write, without waking up another thread.
 */
public final class EventLoopThread {
    private static final ThreadLocal<@Nullable Executor> AFTER_READS = new ThreadLocal<>();

    private EventLoopThread() {}

    /**
     * Marks the current thread as a selector thread.
     *
     * @param afterReads runs tasks on this thread before its next select
     */
    public static void enter(Executor afterReads) {
        AFTER_READS.set(afterReads);
    }

    /**
     * Runs a turn of non-blocking reads. Unless the current thread is already marked, it counts as a selector thread
     * during this call, and runs the deferred tasks before returning.
     */
    public static void runTurn(Runnable reads) {
        if (isCurrent()) {
            reads.run();
            return;
        }
        Queue<Runnable> deferred = new ArrayDeque<>(2);
        enter(deferred::add);
        runAll(reads, deferred);
    }

    private static void runAll(Runnable first, Queue<Runnable> deferred) {
        try {
            for (Runnable task = first; task != null; task = deferred.poll()) {
                task.run();
            }
        } finally {
            if (deferred.isEmpty()) {
                exit();
            } else {
                // A task has thrown. Run the others, because a lane does not defer another write until then.
                runAll(deferred.remove(), deferred);
            }
        }
    }

    /** Unmarks the current thread. */
    public static void exit() {
        // Keep the entry, which the next turn would otherwise have to allocate again.
        AFTER_READS.set(null);
    }

    /** Returns whether the current thread is a selector thread. */
    public static boolean isCurrent() {
        return AFTER_READS.get() != null;
    }

    /**
     * Runs a task on the current thread after all ready connections have been read. Must be called on a selector
     * thread.
     */
    public static void defer(Runnable task) {
        Executor afterReads = AFTER_READS.get();
        if (afterReads == null) {
            throw new IllegalStateException(Thread.currentThread().getName() + " is not an event loop thread");
        }
        afterReads.execute(task);
    }
}
