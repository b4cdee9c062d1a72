package dev.rafthttp.microraft;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.concurrent.Interrupts;
import dev.rafthttp.internal.concurrent.LimitedExecutor;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The threads on which a member runs the application's code: its nodes, and its failure listeners. Thread-safe. */
final class MemberThreads {
    private static final Logger LOG = LoggerFactory.getLogger(MemberThreads.class);

    /** Long enough for a slow disk to finish a snapshot. */
    private static final int CLOSE_SECONDS = 30;

    private final MemberId member;
    private final List<ScheduledExecutorService> nodeThreads = new CopyOnWriteArrayList<>();
    private final Executor listeners;

    MemberThreads(MemberId member) {
        this.member = member;
        listeners = new LimitedExecutor(this::startListenerThread, 1);
    }

    /**
     * Returns a thread for nodes, which discards its timers when it is shut down. MicroRaft's default executor would
     * keep the JVM running until all of them have expired, including the timeouts of completed queries.
     */
    ScheduledExecutorService newNodeThread(String suffix) {
        var thread = new ScheduledThreadPoolExecutor(1, task -> new Thread(task, "microraft-" + member + suffix));
        thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        nodeThreads.add(thread);
        return thread;
    }

    /**
     * Calls a failure listener after all earlier ones. Nothing waits for its thread, so it may close the member or exit
     * the process.
     */
    void callListener(Runnable listener) {
        listeners.execute(listener);
    }

    private void startListenerThread(Runnable calls) {
        Thread thread = new Thread(() -> Interrupts.runAsOwner(calls), "microraft-" + member + "-failures");
        // Otherwise the JVM could exit with the failed node's thread, before the application learns of the failure.
        thread.setDaemon(false);
        thread.start();
    }

    /**
     * Stops the nodes' threads after the tasks that are now due, and waits for at most {@value #CLOSE_SECONDS} s. Never
     * interrupts a node, because that would close its store's channels in the middle of a write. Idempotent.
     *
     * @param terminated completes when the nodes have terminated, even if they run on the application's executor
     */
    void close(CompletableFuture<?> terminated) {
        nodeThreads.forEach(MemberThreads::shutDownAfterDueTasks);
        CountDownLatch ended = new CountDownLatch(1);
        terminated.whenComplete((done, failure) -> ended.countDown());
        boolean isClosed =
                Interrupts.awaitUninterruptibly(TimeUnit.SECONDS.toMillis(CLOSE_SECONDS), (timeout, unit) -> {
                    long end = System.nanoTime() + unit.toNanos(timeout);
                    for (ScheduledExecutorService thread : nodeThreads) {
                        if (!thread.awaitTermination(end - System.nanoTime(), TimeUnit.NANOSECONDS)) {
                            return false;
                        }
                    }
                    return ended.await(end - System.nanoTime(), TimeUnit.NANOSECONDS);
                });
        if (!isClosed) {
            LOG.warn(
                    "close of member {} timed out after {} s with a node still running; its store may still be in use",
                    member,
                    CLOSE_SECONDS);
        }
    }

    /** A node logs errors if its thread rejects tasks before the node has terminated. */
    private static void shutDownAfterDueTasks(ScheduledExecutorService thread) {
        try {
            thread.execute(thread::shutdown);
        } catch (RejectedExecutionException e) {
            if (!thread.isShutdown()) {
                throw e;
            }
        }
    }
}
