package dev.rafthttp.internal.util;

import java.io.Closeable;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs every task exactly once, even if the pool is not running. A stopping pool rejects new tasks and discards queued
 * ones, but such a task may still have to release a buffer, report a result or submit its successor. It then runs on a
 * fallback executor.
 *
 * <p>{@link #execute} never throws, and never runs a task on the calling thread. Thread-safe.
 */
public class FallbackExecutor implements Executor {
    private static final Logger LOG = LoggerFactory.getLogger(FallbackExecutor.class);

    private final Executor pool;
    private final Executor fallback;

    protected FallbackExecutor(Executor pool, Executor fallback) {
        this.pool = pool;
        this.fallback = fallback;
    }

    /** Returns an executor that falls back to a new daemon thread for each task. The caller must limit their number. */
    public static Executor of(Executor pool) {
        return pool instanceof FallbackExecutor ? pool : new FallbackExecutor(pool, FallbackExecutor::startThread);
    }

    private static void startThread(Runnable task) {
        Thread thread = new Thread(task, "rafthttp-late");
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void execute(Runnable task) {
        PoolTask pooled = new PoolTask(task);
        try {
            pool.execute(pooled);
        } catch (RejectedExecutionException notRunning) {
            pooled.close();
        } catch (OutOfMemoryError noThread) {
            // Report the error instead of throwing it, because callers cannot recover from it. The task is not lost:
            // Jetty queues it before trying to start a thread.
            FatalErrors.report(noThread);
        }
    }

    /** A task that moves to the fallback when it is closed. Jetty closes all queued tasks when its pool stops. */
    private final class PoolTask implements Runnable, Closeable {
        private final Runnable task;

        PoolTask(Runnable task) {
            this.task = task;
        }

        @Override
        public void run() {
            task.run();
        }

        @Override
        public void close() {
            fallback.execute(this::runLogged);
        }

        private void runLogged() {
            try {
                task.run();
            } catch (RejectedExecutionException stopped) {
                // Jetty's tasks submit further work directly to the pool. Their connections close with their server.
                LOG.debug("a task could not continue because the thread pool has stopped", stopped);
            } catch (RuntimeException | Error e) {
                LOG.error("task failed after the thread pool had stopped", e);
            }
        }
    }
}
