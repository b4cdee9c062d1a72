package dev.rafthttp.microraft.internal.node;

import dev.rafthttp.internal.concurrent.FatalErrors;
import io.microraft.RaftNodeStatus;
import io.microraft.exception.IndeterminateStateException;
import io.microraft.exception.RaftException;
import io.microraft.exception.RaftNodeFatalException;
import io.microraft.executor.RaftNodeExecutor;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.impl.log.RaftLog;
import io.microraft.impl.state.RaftState;
import io.microraft.impl.task.HeartbeatTask;
import io.microraft.impl.task.LeaderBackoffResetTask;
import io.microraft.impl.task.LeaderElectionTimeoutTask;
import io.microraft.impl.task.PreVoteTimeoutTask;
import io.microraft.lifecycle.RaftNodeLifecycleAware;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The executor that MicroRaft is given. It runs the tasks on the real executor, and adds two things after them: it
 * terminates a node that has failed, and it schedules a <em>pass</em>, in which the other classes act on all that has
 * happened. A pass waits behind the queued tasks, so a burst of writes shares one append and one sync.
 *
 * <p>Confined to the executor, unless a method says otherwise.
 */
final class NodeLoop implements RaftNodeExecutor, RaftNodeLifecycleAware {
    private final RaftNodeExecutor executor;
    private final Timers timers;
    private final Listener listener;

    /** The times at which a scheduled task will request a pass. */
    private final Queue<Long> wakeUps = new PriorityQueue<>((a, b) -> Long.signum(a - b));

    private @Nullable RaftNodeImpl raft;
    private boolean isPassQueued;
    private volatile @Nullable NodeFailure failure;

    interface Listener {
        void pass();

        /** MicroRaft has found that it has no leader. */
        void onElectionDue();

        void onHeartbeatDue();
    }

    NodeLoop(RaftNodeExecutor executor, Timers timers, Listener listener) {
        this.executor = executor;
        this.timers = timers;
        this.listener = listener;
    }

    /** Must be called before any task runs. */
    void attach(RaftNodeImpl node) {
        raft = node;
    }

    /** Thread-safe. */
    RaftNodeImpl raft() {
        return Objects.requireNonNull(raft);
    }

    RaftState state() {
        return raft().state();
    }

    long now() {
        return timers.nanoTime();
    }

    /** Returns the node's name in log messages and errors. Thread-safe. */
    String name() {
        return raft().getGroupId() instanceof Long group
                ? "replica " + raft().getLocalEndpoint() + " of group " + Long.toUnsignedString(group)
                : "member " + raft().getLocalEndpoint();
    }

    /** Returns whether the node has terminated, or will do so at the end of the current task. Thread-safe. */
    boolean isStopped() {
        return failure != null || RaftNodeStatus.isTerminal(raft().getStatus());
    }

    /** Thread-safe. */
    @Nullable NodeFailure failure() {
        return failure;
    }

    /**
     * Makes the node terminate at the end of the current task. Terminating it at once is not possible, because
     * MicroRaft's loop over the committed entries might then never end.
     *
     * @param action completes the sentence "it cannot …"
     */
    void fail(String action, Throwable cause, boolean isSharedStore) {
        if (isStopped()) {
            return;
        }
        String cluster = raft().getGroupId() instanceof Long ? "" : " of cluster " + raft().getGroupId();
        failure = new NodeFailure(
                name() + cluster + " has stopped, because it cannot " + action + ": " + cause, cause, isSharedStore);
        // The rest of the task would complete these futures, as if it had applied the entries.
        IndeterminateStateException unknown = new IndeterminateStateException(state().leader());
        state().invalidateFuturesFrom(RaftLog.FIRST_VALID_LOG_INDEX, unknown);
        state().invalidateScheduledQueries(unknown);
        FatalErrors.report(cause);
    }

    /** Leaves the current task if the node has failed. */
    void throwIfFailed() {
        NodeFailure failed = failure;
        if (failed != null) {
            throw failed.toException();
        }
    }

    /** Runs a task after those that are already queued, unless the node stops first. Thread-safe. */
    void post(Runnable task) {
        post(task, () -> {});
    }

    /** Like {@link #post(Runnable)}, but runs {@code ifStopped} instead on any thread if the node has stopped. */
    void post(Runnable task, Runnable ifStopped) {
        // Callers that keep calling would otherwise keep the executor busy, and the member from closing.
        if (isStopped()) {
            ifStopped.run();
            return;
        }
        try {
            execute(() -> (isStopped() ? ifStopped : task).run());
        } catch (RejectedExecutionException e) {
            // MicroRaft's own executor shuts down with its node.
            if (!isStopped()) {
                throw e;
            }
            ifStopped.run();
        }
    }

    /** Requests a pass at the given time or earlier. A pass must therefore repeat the requests that are still open. */
    void wakeAt(long nanos) {
        Long next = wakeUps.peek();
        if (next == null || nanos - next < 0) {
            wakeUps.add(nanos);
            schedule(() -> wakeUps.remove(nanos), nanos - now(), TimeUnit.NANOSECONDS);
        }
    }

    void requestPass() {
        if (!isPassQueued && !isStopped() && raft().getStatus() != RaftNodeStatus.INITIAL) {
            isPassQueued = true;
            executor.execute(this::pass);
        }
    }

    private void pass() {
        isPassQueued = false;
        if (!isStopped()) {
            run(listener::pass);
        }
    }

    private void run(Runnable task) {
        try {
            task.run();
        } catch (RaftNodeFatalException e) {
            fail("continue", e, false);
        } catch (RaftException e) {
            // MicroRaft wraps the exception with which a failed node leaves a snapshot. Its cause is logged below.
            if (failure == null) {
                throw e;
            }
        } finally {
            NodeFailure failed = failure;
            if (failed != null && !RaftNodeStatus.isTerminal(raft().getStatus())) {
                raft().failNode(failed.toException());
            }
        }
    }

    private Runnable withPass(Runnable task) {
        return () -> {
            try {
                run(task);
            } finally {
                requestPass();
            }
        };
    }

    @Override
    public void execute(Runnable task) {
        executor.execute(withPass(task));
    }

    @Override
    public void submit(Runnable task) {
        executor.submit(withPass(task));
    }

    /** Discards MicroRaft's retry timers, because {@link Elections} and {@link Progress} have their own. */
    @Override
    public void schedule(Runnable task, long delay, TimeUnit unit) {
        if (task instanceof PreVoteTimeoutTask) {
            listener.onElectionDue();
        } else if (!(task instanceof LeaderElectionTimeoutTask || task instanceof LeaderBackoffResetTask)) {
            if (task instanceof HeartbeatTask) {
                listener.onHeartbeatDue();
            }
            executor.schedule(withPass(task), delay, unit);
        }
    }

    @Override
    public void onRaftNodeStart() {
        Lifecycles.of(executor).onRaftNodeStart();
    }

    @Override
    public void onRaftNodeTerminate() {
        Lifecycles.of(executor).onRaftNodeTerminate();
    }
}
