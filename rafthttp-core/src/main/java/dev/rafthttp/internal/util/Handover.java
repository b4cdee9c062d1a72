package dev.rafthttp.internal.util;

import java.io.Closeable;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Gives a task to an executor, so that it is certain who runs it. Jetty's pool first queues a task, and then starts a
 * thread if it needs one. If there is no memory for a thread, the pool throws an error, and still runs the task later.
 * By then the caller may have done something else instead.
 */
public final class Handover implements Runnable, Closeable {
    private final AtomicReference<@Nullable Runnable> task;

    private Handover(Runnable task) {
        this.task = new AtomicReference<>(task);
    }

    /**
     * Gives a task to an executor. If this method throws, the task does not run.
     *
     * @param task closed instead if the executor closes it, and it can be closed
     */
    public static void give(Runnable task, Executor executor) {
        Handover handover = new Handover(task);
        try {
            executor.execute(handover);
        } catch (RuntimeException | Error e) {
            if (handover.take() != null) {
                throw e;
            }
        }
    }

    private @Nullable Runnable take() {
        return task.getAndSet(null);
    }

    @Override
    public void run() {
        Runnable taken = take();
        if (taken != null) {
            taken.run();
        }
    }

    /** A pool that stops closes the tasks that it has not begun. */
    @Override
    public void close() throws IOException {
        if (take() instanceof Closeable taken) {
            taken.close();
        }
    }

    @Override
    public String toString() {
        return "handover of " + task;
    }
}
