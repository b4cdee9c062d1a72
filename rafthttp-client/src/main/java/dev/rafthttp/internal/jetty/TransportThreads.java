package dev.rafthttp.internal.jetty;

import dev.rafthttp.internal.util.FallbackExecutor;
import dev.rafthttp.internal.util.Interrupts;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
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

    /** The number of unfinished tasks, plus one until {@link #awaitPending} is called. */
    private final AtomicInteger pending = new AtomicInteger(1);

    private final CountDownLatch drained = new CountDownLatch(1);

    /** @param threadName the name of the spare daemon thread */
    TransportThreads(Executor pool, String threadName, OwnThreads own) {
        super(pool, newSpare(threadName, own));
        this.pool = pool;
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

    @Override
    public void execute(Runnable task) {
        pending.incrementAndGet();
        super.execute(() -> {
            try {
                task.run();
            } finally {
                release();
            }
        });
    }

    private void release() {
        if (pending.decrementAndGet() == 0) {
            drained.countDown();
        }
    }

    /** Returns whether the pool starts running a newly submitted task within the timeout. */
    boolean hasFreeThread(Duration timeout) {
        CountDownLatch started = new CountDownLatch(1);
        pool.execute(started::countDown);
        return Interrupts.awaitUninterruptibly(timeout.toMillis(), started::await);
    }

    /** Waits until no task is left, including those that the tasks submit. Call once, as the transport closes. */
    void awaitPending(long millis) {
        release();
        if (!Interrupts.awaitUninterruptibly(millis, drained::await)) {
            LOG.warn("close timed out with callbacks still pending");
        }
    }
}
