package dev.rafthttp.internal.concurrent;

import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Lets code on an I/O thread defer its writes until the end of a connection's turn. Messages to the same destination can
 * then be combined into one write, without waking up another thread. The I/O threads are Jetty's selectors, and the
 * threads of the sidecar's client while they pass on what they have read.
 */
public final class IoThread {
    private static final ThreadLocal<@Nullable Queue<Runnable>> AFTER_READS = new ThreadLocal<>();

    private IoThread() {}

    /**
     * Runs a turn, which must not block. The current thread counts as an I/O thread during this call. The
     * outermost call runs the deferred tasks before returning.
     */
    public static void runTurn(Runnable reads) {
        if (isCurrent()) {
            reads.run();
            return;
        }
        Queue<Runnable> deferred = new ArrayDeque<>(2);
        AFTER_READS.set(deferred);
        runAll(reads, deferred);
    }

    private static void runAll(Runnable first, Queue<Runnable> deferred) {
        try {
            for (Runnable task = first; task != null; task = deferred.poll()) {
                task.run();
            }
        } finally {
            if (deferred.isEmpty()) {
                // Keep the entry, which the next turn would otherwise have to allocate again.
                AFTER_READS.set(null);
            } else {
                // A task has thrown. Run the others, because a lane does not defer another write until then.
                runAll(deferred.remove(), deferred);
            }
        }
    }

    /** Returns whether the current thread is an I/O thread. */
    public static boolean isCurrent() {
        return AFTER_READS.get() != null;
    }

    /** Runs a task on the current thread after the reads of this turn. Must be called on an I/O thread. */
    public static void defer(Runnable task) {
        Queue<Runnable> afterReads = AFTER_READS.get();
        if (afterReads == null) {
            throw new IllegalStateException(Thread.currentThread().getName() + " is not an I/O thread");
        }
        afterReads.add(task);
    }
}
