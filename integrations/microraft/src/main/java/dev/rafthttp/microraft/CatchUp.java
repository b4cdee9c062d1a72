package dev.rafthttp.microraft;

import io.microraft.RaftRole;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.impl.log.RaftLog;
import io.microraft.impl.state.RaftState;
import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.InstallSnapshotRequest;
import io.microraft.model.message.RaftMessage;
import io.microraft.report.RaftTerm;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks whether a node has applied what its leader had committed when they made contact, and logs an error if it
 * cannot because its log was lost. Thread-safe. The node's log is read only on the node's thread.
 */
final class CatchUp {
    private static final Logger LOG = LoggerFactory.getLogger(CatchUp.class);

    /** The commit index of a leader that has only offered a snapshot so far. */
    private static final long UNKNOWN = Long.MAX_VALUE;

    /** The implementation class is required because the interface does not expose the terms of the entries. */
    private final RaftNodeImpl raft;

    private final AtomicReference<Goal> goal = new AtomicReference<>(new Goal(0, UNKNOWN));
    private volatile @Nullable Goal reached;

    /** The last term in which the loss of the log was reported. Confined to the node's thread. */
    private int reportedTerm;

    /**
     * A leader's term and commit index. The index alone is not enough: a new leader does not know what is committed
     * until it has committed an entry of its own term, and after a restart it may even send 0.
     */
    private record Goal(int term, long index) {}

    CatchUp(RaftNodeImpl raft) {
        this.raft = raft;
    }

    boolean isDone() {
        RaftTerm current = raft.getTerm();
        Goal last = goal.get();
        return current.getLeaderEndpoint() != null
                && last.term == current.getTerm()
                && last.equals(reached)
                && !Nodes.isTerminated(raft);
    }

    /** Delivers a message to the node, without blocking. */
    void deliver(RaftMessage message) {
        // Set the goal first, so that the node never appears to be caught up with a leader that it has just found.
        if (message instanceof AppendEntriesRequest append) {
            onContact(new Goal(append.getTerm(), append.getCommitIndex()));
        } else if (message instanceof InstallSnapshotRequest) {
            onContact(new Goal(message.getTerm(), UNKNOWN));
        }
        raft.handle(message);
        if (!isDone()) {
            update();
            if (message instanceof AppendEntriesRequest append) {
                Nodes.execute(raft, () -> reportIfLogWasLost(append));
            }
        }
    }

    private void onContact(Goal next) {
        boolean hasLeader = raft.getTerm().getLeaderEndpoint() != null;
        goal.updateAndGet(
                last -> next.term > last.term || (next.term == last.term && (!hasLeader || last.index == UNKNOWN))
                        ? next
                        : last);
    }

    /** Compares the node with its goal after the tasks that are already queued, without blocking. */
    void update() {
        Nodes.execute(raft, () -> {
            RaftState state = raft.state();
            if (state.role() == RaftRole.LEADER) {
                goal.updateAndGet(last -> last.term > state.term() ? last : new Goal(state.term(), 0));
            }
            Goal current = goal.get();
            long applied = state.lastApplied();
            if (applied >= current.index && termAt(applied) >= current.term) {
                reached = current;
            }
        });
    }

    private int termAt(long index) {
        RaftLog log = raft.state().log();
        return (index == log.snapshotIndex() ? log.snapshotEntry() : log.getLogEntry(index)).getTerm();
    }

    private void reportIfLogWasLost(AppendEntriesRequest append) {
        RaftState state = raft.state();
        long lastIndex = state.log().lastLogOrSnapshotIndex();
        // MicroRaft searches for the end of a follower's log with empty appends that have a flow control number. Any
        // other append follows an entry that the follower has acknowledged.
        boolean isProbe = append.getLogEntries().isEmpty() && append.getFlowControlSequenceNumber() > 0;
        if (!isProbe
                && append.getPreviousLogIndex() > lastIndex
                && append.getTerm() == state.term()
                && reportedTerm != state.term()) {
            reportedTerm = state.term();
            LOG.error(
                    "{} cannot catch up because its log was lost: it acknowledged entry {} to leader {}, but its"
                            + " log ends at {}; restart it with its original store, or replace it under a new ID",
                    Nodes.nameOf(raft),
                    append.getPreviousLogIndex(),
                    append.getSender(),
                    lastIndex);
        }
    }
}
