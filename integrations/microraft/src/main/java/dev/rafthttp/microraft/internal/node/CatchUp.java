package dev.rafthttp.microraft.internal.node;

import io.microraft.RaftRole;
import io.microraft.impl.log.RaftLog;
import io.microraft.impl.state.RaftState;
import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.RaftMessage;
import io.microraft.report.RaftTerm;

/**
 * Tracks whether a node has applied what its leader had committed when they made contact. Confined to the
 * node's executor, except for {@link #isDone}.
 */
final class CatchUp {
    /** The commit index of a leader that has only offered a snapshot so far. */
    private static final long UNKNOWN = Long.MAX_VALUE;

    private static final int NO_TERM = -1;

    private final NodeLoop loop;
    private final RaftState state;

    /**
     * The goal is a leader's term and commit index. The index alone is not enough: a new leader does not know what is
     * committed until it has committed an entry of its own term, and after a restart it may even send 0.
     */
    private int goalTerm;

    private long goalIndex = UNKNOWN;

    /** The term of the goal once it is reached. */
    private volatile int reachedTerm = NO_TERM;

    CatchUp(NodeLoop loop) {
        this.loop = loop;
        state = loop.state();
    }

    boolean isDone() {
        RaftTerm current = loop.raft().getTerm();
        return current.getLeaderEndpoint() != null && reachedTerm == current.getTerm() && !loop.isStopped();
    }

    /** Must precede the handling of a leader's message, so that the node never appears caught up with a new leader. */
    void beforeMessage(RaftMessage message) {
        int term = message.getTerm();
        if (term > goalTerm || (term == goalTerm && (state.leader() == null || goalIndex == UNKNOWN))) {
            reachedTerm = NO_TERM;
            goalTerm = term;
            goalIndex = message instanceof AppendEntriesRequest append ? append.getCommitIndex() : UNKNOWN;
        }
    }

    void update() {
        if (state.role() == RaftRole.LEADER) {
            goalTerm = state.term();
            goalIndex = 0;
        }
        long applied = state.lastApplied();
        if (reachedTerm != goalTerm && applied >= goalIndex && !loop.isStopped() && termAt(applied) >= goalTerm) {
            reachedTerm = goalTerm;
        }
    }

    private int termAt(long index) {
        RaftLog log = state.log();
        return (index == log.snapshotIndex() ? log.snapshotEntry() : log.getLogEntry(index)).getTerm();
    }
}
