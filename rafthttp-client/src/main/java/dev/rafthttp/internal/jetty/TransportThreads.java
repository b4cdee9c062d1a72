package dev.rafthttp.internal.jetty;

import dev.rafthttp.internal.util.FatalErrors;
import dev.rafthttp.internal.util.Interrupts;
import java.io.Closeable;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An executor that runs every task exactly once, even if the pool is not running. Before the pool starts and after it
 * stops, tasks run sequentially on a spare thread, which exits when idle. This guarantees that Raft receives the result
 * of every snapshot, no matter when the transport closes.
 *
 * <p>Tasks never run on the calling thread, which may be inside {@code send}. Thread-safe.
 */
final class TransportThreads implements Executor {
    private static final Logger LOG = LoggerFactory.getLogger(TransportThreads.class);

    /** Keep-alive time of the spare thread. */
    private static final long KEEP_ALIVE_MILLIS = 100;

    private final Executor pool;
    private final ThreadPoolExecutor spare;

    /** @param threadName the name of the spare daemon thread */
    TransportThreads(Executor pool, String threadName, OwnThreads own) {
        this.pool = pool;
        spare = new ThreadPoolExecutor(
                1, 1, KEEP_ALIVE_MILLIS, TimeUnit.MILLISECONDS, new LinkedBlockingQueue<>(), task -> {
                    Thread thread = new Thread(own.mark(task), threadName);
                    thread.setDaemon(true);
                    return thread;
                });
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
            // Report the error instead of throwing it, because callers cannot recover from it. The task is not lost:
            // Jetty queues it before trying to start a thread.
            FatalErrors.report(noThread);
        }
    }

    /** Returns whether the pool starts running a newly submitted task within the timeout. */
    boolean hasFreeThread(Duration timeout) {
        CountDownLatch started = new CountDownLatch(1);
        pool.execute(started::countDown);
        return Interrupts.awaitUninterruptibly(timeout.toMillis(), started::await);
    }

    /** Waits for the spare thread to finish its tasks. Must be called after the pool has stopped. */
    void awaitPending(long millis) {
        if (spare.getTaskCount() == spare.getCompletedTaskCount()) {
            return;
        }
        CountDownLatch done = new CountDownLatch(1);
        spare.execute(done::countDown);
        if (!Interrupts.awaitUninterruptibly(millis, done::await)) {
            LOG.warn("close timed out with callbacks still pending");
        }
    }

    /**
     * Wraps a task so that closing the wrapper resubmits the task to the spare thread. Jetty closes all queued tasks
     * when its pool stops.
     */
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
            spare.execute(this::runLogged);
        }

        private void runLogged() {
            try {
                task.run();
            } catch (RejectedExecutionException stopped) {
                // Jetty's tasks submit further work directly to the pool. Their connections close with the transport.
                LOG.debug("a task could not continue because the thread pool has stopped", stopped);
            } catch (RuntimeException | Error e) {
                LOG.error("transport task failed", e);
            }
        }
    }
}
