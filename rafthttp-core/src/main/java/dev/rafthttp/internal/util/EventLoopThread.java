package dev.rafthttp.internal.util;

import java.util.concurrent.Executor;

/**
 * Lets code that runs on a selector's thread postpone its writes until all ready connections have been read. Whatever
 * those reads bring then shares one write per destination, and no other thread has to wake up for it.
 */
public final class EventLoopThread {
    private static final ThreadLocal<Executor> AFTER_READS = new ThreadLocal<>();

    private EventLoopThread() {}

    /**
     * Marks the current thread as a selector's.
     *
     * @param afterReads runs tasks on this thread, before it waits again
     */
    public static void enter(Executor afterReads) {
        AFTER_READS.set(afterReads);
    }

    /** Removes the mark from the current thread. */
    public static void exit() {
        AFTER_READS.remove();
    }

    /** Whether the current thread is a selector's. */
    public static boolean isCurrent() {
        return AFTER_READS.get() != null;
    }

    /** Runs a task on the current thread, which must be a selector's, after its reads. */
    public static void defer(Runnable task) {
        Executor afterReads = AFTER_READS.get();
        if (afterReads == null) {
            throw new IllegalStateException(Thread.currentThread().getName() + " is not the thread of an event loop");
        }
        afterReads.execute(task);
    }
}
