package dev.rafthttp.internal.jetty;

import dev.rafthttp.internal.concurrent.FatalErrors;
import dev.rafthttp.internal.log.RateLimitedLogger;
import java.io.Closeable;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs every task exactly once, even if the pool is not running. A stopping pool rejects new tasks and discards queued
 * ones, but such a task may still have to release a buffer, report a result or submit its successor. Those tasks run in
 * order on one spare thread, which exits when idle.
 *
 * <p>The pools that Jetty sees apply this rule, so that their callers need not.
 *
 * <p>{@link #execute} never throws, and never runs a task on the calling thread. Thread-safe.
 */
final class FallbackExecutor implements Executor {
    private static final Logger LOG = LoggerFactory.getLogger(FallbackExecutor.class);

    private static final long KEEP_ALIVE_MILLIS = 100;

    private final RateLimitedLogger failures = new RateLimitedLogger(FallbackExecutor.class);
    private final Executor pool;
    private final ThreadPoolExecutor spare;

    FallbackExecutor(Executor pool, ThreadFactory spareThread) {
        this.pool = pool;
        spare = new ThreadPoolExecutor(
                1, 1, KEEP_ALIVE_MILLIS, TimeUnit.MILLISECONDS, new LinkedBlockingQueue<>(), spareThread);
        spare.allowCoreThreadTimeOut(true);
    }

    @Override
    public void execute(Runnable task) {
        PoolTask pooled = new PoolTask(task);
        try {
            pool.execute(pooled);
        } catch (RejectedExecutionException notRunning) {
            pooled.close();
        } catch (OutOfMemoryError noThread) {
            // Report the error instead of throwing it, because callers cannot recover from it. Jetty's pool does not
            // lose the task, which it queues before trying to start a thread.
            FatalErrors.report(noThread);
        } catch (Throwable e) {
            FatalErrors.report(e);
            failures.error("the executor failed to accept a task; running it on a spare thread", e);
            pooled.close();
        }
    }

    /** A task that moves to the spare thread when it is closed. Jetty closes all queued tasks when its pool stops. */
    private final class PoolTask implements Runnable, Closeable {
        private final Runnable task;

        /** An executor that throws may have queued the task all the same. */
        private final AtomicBoolean hasStarted = new AtomicBoolean();

        PoolTask(Runnable task) {
            this.task = task;
        }

        @Override
        public void run() {
            if (hasStarted.compareAndSet(false, true)) {
                task.run();
            }
        }

        @Override
        public void close() {
            spare.execute(this::runLogged);
        }

        private void runLogged() {
            try {
                run();
            } catch (RejectedExecutionException stopped) {
                // Jetty's tasks also set timers, whose scheduler may have stopped. Their connections close with their
                // server.
                LOG.debug("a task could not continue because its scheduler has stopped", stopped);
            } catch (Throwable e) {
                LOG.error("task failed on the spare thread", e);
            }
        }
    }
}
