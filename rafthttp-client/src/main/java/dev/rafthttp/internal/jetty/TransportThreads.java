package dev.rafthttp.internal.jetty;

import dev.rafthttp.internal.util.FallbackExecutor;
import dev.rafthttp.internal.util.Interrupts;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A transport's executor. Before the pool starts and after it stops, tasks run sequentially on a spare thread, which
 * exits when idle. This guarantees that Raft receives the result of every snapshot, no matter when the transport closes.
 * Thread-safe.
 */
final class TransportThreads extends FallbackExecutor {
    private static final Logger LOG = LoggerFactory.getLogger(TransportThreads.class);

    /** Keep-alive time of the spare thread. */
    private static final long KEEP_ALIVE_MILLIS = 100;

    private final Executor pool;
    private final ThreadPoolExecutor spare;

    /** @param threadName the name of the spare daemon thread */
    TransportThreads(Executor pool, String threadName, OwnThreads own) {
        this(pool, newSpare(threadName, own));
    }

    private TransportThreads(Executor pool, ThreadPoolExecutor spare) {
        super(pool, spare);
        this.pool = pool;
        this.spare = spare;
    }

    private static ThreadPoolExecutor newSpare(String threadName, OwnThreads own) {
        ThreadPoolExecutor spare = new ThreadPoolExecutor(
                1, 1, KEEP_ALIVE_MILLIS, TimeUnit.MILLISECONDS, new LinkedBlockingQueue<>(), task -> {
                    Thread thread = new Thread(own.mark(task), threadName);
                    thread.setDaemon(true);
                    return thread;
                });
        spare.allowCoreThreadTimeOut(true);
        return spare;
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
}
