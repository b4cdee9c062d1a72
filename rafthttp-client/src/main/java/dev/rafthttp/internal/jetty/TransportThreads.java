package dev.rafthttp.internal.jetty;

import dev.rafthttp.internal.concurrent.Interrupts;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A transport's executor. It counts the unfinished tasks, so that Raft receives the result of every snapshot before
 * {@code close} returns. Thread-safe.
 */
final class TransportThreads implements Executor {
    private static final Logger LOG = LoggerFactory.getLogger(TransportThreads.class);

    private final Executor pool;

    /** The number of unfinished tasks, plus one until {@link #awaitPending} is called. */
    private final AtomicInteger pending = new AtomicInteger(1);

    private final CountDownLatch drained = new CountDownLatch(1);

    /** @param pool must not reject tasks */
    TransportThreads(Executor pool) {
        this.pool = pool;
    }

    @Override
    public void execute(Runnable task) {
        pending.incrementAndGet();
        pool.execute(() -> {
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

    /** Waits until no task is left, including those that the tasks submit. Call once, as the transport closes. */
    void awaitPending(long millis) {
        release();
        if (!Interrupts.awaitUninterruptibly(millis, drained::await)) {
            LOG.warn("close timed out with callbacks still pending");
        }
    }
}
