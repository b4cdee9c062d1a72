package dev.rafthttp.microraft;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.concurrent.ContextLoader;
import dev.rafthttp.internal.concurrent.Interrupts;
import dev.rafthttp.internal.concurrent.LimitedExecutor;
import dev.rafthttp.microraft.internal.node.Timers;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The threads on which a member runs the application's code: a pool for its nodes, a timer, and a thread for each
 * kind of listener. They have the context class loader of the thread that created this object. Thread-safe.
 */
final class MemberThreads implements Timers {
    private static final Logger LOG = LoggerFactory.getLogger(MemberThreads.class);

    /** Long enough for a slow disk to finish a snapshot. */
    private static final int CLOSE_SECONDS = 30;

    private final ContextLoader loader = ContextLoader.current();
    private final MemberId member;
    private final BlockingQueue<Runnable> waiting = new LinkedBlockingQueue<>();
    private final ExecutorService pool;
    private final ScheduledThreadPoolExecutor timer;
    private final Executor listeners;

    MemberThreads(MemberId member, int poolSize) {
        this.member = member;
        AtomicInteger count = new AtomicInteger();
        pool = new ThreadPoolExecutor(
                poolSize,
                poolSize,
                0,
                TimeUnit.SECONDS,
                waiting,
                task -> newThread("node-" + count.getAndIncrement(), task));
        timer = new ScheduledThreadPoolExecutor(
                1, task -> newThread("timer", task), new ThreadPoolExecutor.DiscardPolicy());
        // Most timeouts are canceled, and would otherwise hold their requests until they are due.
        timer.setRemoveOnCancelPolicy(true);
        listeners = newSerialExecutor("failures");
    }

    /** Returns an executor that has a thread only while it has tasks. Nothing waits for that thread. */
    Executor newSerialExecutor(String role) {
        return new LimitedExecutor(calls -> newThread(role, calls).start(), 1);
    }

    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public Future<?> schedule(Runnable task, long delayNanos) {
        return timer.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
    }

    private Thread newThread(String role, Runnable task) {
        Thread thread = new Thread(loader.wrap(() -> Interrupts.runAsOwner(task)), "microraft-" + member + "-" + role);
        // Otherwise the JVM could exit with a failed node's thread, before the application learns of the failure.
        thread.setDaemon(false);
        return thread;
    }

    NodeExecutor newNodeExecutor() {
        return new NodeExecutor(pool, timer);
    }

    /** Returns whether a node is waiting for a thread. */
    boolean hasBacklog() {
        return !waiting.isEmpty();
    }

    /**
     * Calls a failure listener after all earlier ones. Nothing waits for its thread, so it may close the member or exit
     * the process.
     */
    void callListener(Runnable listener) {
        listeners.execute(listener);
    }

    /**
     * Stops the pool after the tasks that are now due, without blocking. Discards the timers, because those of completed
     * queries would keep the JVM running. Never interrupts a node, because that would close its store's channels in the
     * middle of a write. Idempotent.
     */
    void shutDown() {
        timer.shutdownNow();
        pool.shutdown();
    }

    /**
     * Shuts down, and waits for at most {@value #CLOSE_SECONDS} s. Idempotent.
     *
     * @param terminated completes when the nodes have terminated, even if they run on the application's executor
     */
    void close(CompletableFuture<?> terminated) {
        CountDownLatch ended = new CountDownLatch(1);
        // Not earlier, because a thread that posts to a node after the shutdown runs that node's tasks itself.
        terminated.whenComplete((done, failure) -> {
            shutDown();
            ended.countDown();
        });
        boolean isClosed =
                Interrupts.awaitUninterruptibly(TimeUnit.SECONDS.toMillis(CLOSE_SECONDS), (timeout, unit) -> {
                    long end = System.nanoTime() + unit.toNanos(timeout);
                    return ended.await(timeout, unit)
                            && pool.awaitTermination(end - System.nanoTime(), TimeUnit.NANOSECONDS);
                });
        if (!isClosed) {
            LOG.warn(
                    "close of member {} timed out after {} s with a node still running; its store may still be in use",
                    member,
                    CLOSE_SECONDS);
        }
    }
}
