package dev.rafthttp.kvstore.kv;

import dev.rafthttp.MemberId;
import io.microraft.executor.RaftNodeExecutor;
import io.microraft.lifecycle.RaftNodeLifecycleAware;
import java.time.Duration;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A single-threaded executor for a member's Raft node and state machine. When the node terminates, delayed tasks are
 * discarded; MicroRaft's default executor would wait up to ten seconds for them.
 */
final class RaftLoop implements RaftNodeExecutor, RaftNodeLifecycleAware, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RaftLoop.class);

    /**
     * How long to wait for the thread to exit. Tasks normally finish much sooner, so a timeout means that the thread is
     * stuck.
     */
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

    private final MemberId member;
    private final ScheduledThreadPoolExecutor thread;

    RaftLoop(MemberId member) {
        this.member = member;
        this.thread = new ScheduledThreadPoolExecutor(1, task -> {
            Thread loop = new Thread(task, "raft-" + member);
            loop.setDaemon(true);
            return loop;
        });
        thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        thread.setRemoveOnCancelPolicy(true);
    }

    /** @throws java.util.concurrent.RejectedExecutionException if the node has terminated */
    @Override
    public void execute(Runnable task) {
        thread.execute(guarded(task));
    }

    @Override
    public void submit(Runnable task) {
        thread.execute(guarded(task));
    }

    @Override
    public void schedule(Runnable task, long delay, TimeUnit unit) {
        thread.schedule(guarded(task), delay, unit);
    }

    /** Rejects new tasks. Tasks that are already due still run, so that their futures complete. */
    @Override
    public void onRaftNodeTerminate() {
        thread.shutdown();
    }

    /** Runs the remaining due tasks and stops the thread. Must not be called from that thread. */
    @Override
    public void close() {
        thread.shutdown();
        try {
            if (!thread.awaitTermination(CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                LOG.warn("member {}: Raft thread did not terminate within {} ms", member, CLOSE_TIMEOUT.toMillis());
                thread.shutdownNow();
            }
        } catch (InterruptedException interrupted) {
            thread.shutdownNow();
            Thread.currentThread().interrupt();
        }
    }

    private Runnable guarded(Runnable task) {
        return () -> {
            try {
                task.run();
            } catch (RuntimeException | Error failure) {
                LOG.error("member {}: task {} failed", member, task, failure);
            }
        };
    }
}
