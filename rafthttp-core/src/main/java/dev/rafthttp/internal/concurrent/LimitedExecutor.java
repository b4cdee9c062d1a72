package dev.rafthttp.internal.concurrent;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts tasks in order on another executor, with a limit on concurrency. Thread-safe. */
public final class LimitedExecutor implements Executor {

    private static final Logger LOG = LoggerFactory.getLogger(LimitedExecutor.class);

    private final Executor executor;
    private final int maxThreads;

    @GuardedBy("this") private final Queue<Runnable> waiting = new ArrayDeque<>();

    private final Runnable worker = this::work;

    @GuardedBy("this") private int threads;

    /**
     * Creates an executor whose queue is unbounded.
     *
     * @param executor must not reject tasks
     * @param maxThreads the concurrency limit, at least 1
     */
    public LimitedExecutor(Executor executor, int maxThreads) {
        this.executor = executor;
        this.maxThreads = maxThreads;
    }

    @Override
    public void execute(Runnable task) {
        synchronized (this) {
            waiting.add(task);
            if (threads == maxThreads) {
                return;
            }
            threads++;
        }
        executor.execute(worker);
    }

    private void work() {
        for (Runnable task = next(); task != null; task = next()) {
            try {
                Interrupts.runUserCode(task);
            } catch (Throwable e) {
                FatalErrors.report(e);
                LOG.error("unexpected error in a task", e);
            }
        }
    }

    private synchronized @Nullable Runnable next() {
        Runnable task = waiting.poll();
        if (task == null) {
            threads--;
        }
        return task;
    }
}
