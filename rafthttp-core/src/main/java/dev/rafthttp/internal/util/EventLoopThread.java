package dev.rafthttp.internal.util;

import java.util.concurrent.Executor;

/**
 * Lets code on a selector thread defer its writes until all ready connections have been read. Messages to the same
 * destination can then be combined into one write, without waking up another thread.
 */
public final class EventLoopThread {
    private static final ThreadLocal<Executor> AFTER_READS = new ThreadLocal<>();

    private EventLoopThread() {}

    /**
     * Marks the current thread as a selector thread.
     *
     * @param afterReads runs tasks on this thread before its next select
     */
    public static void enter(Executor afterReads) {
        AFTER_READS.set(afterReads);
    }

    /** Unmarks the current thread. */
    public static void exit() {
        AFTER_READS.remove();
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
