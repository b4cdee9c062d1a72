package dev.rafthttp.microraft.internal.node;

import io.microraft.impl.log.RaftLog;
import io.microraft.impl.state.RaftState;
import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.InstallSnapshotRequest;
import java.util.concurrent.TimeUnit;

/**
 * Decides whether a node is ready for clients. It becomes ready when it has applied a <em>goal</em>: what its leader had
 * committed when they made contact. From then on, the leader's latest commit index is the next goal, and the node has a
 * grace period to reach each one, also if it needs a new leader for that. Confined to the node's executor, except for
 * {@link #isDone} and {@link #hasLeader}.
 */
final class CatchUp {
    /** Outlasts an election, so that one does not make all members unready at the same time. */
    private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** The goal while no leader has stated its commit index. */
    private static final long UNKNOWN = Long.MAX_VALUE;

    private final NodeLoop loop;
    private final RaftState state;
    private final KnownLeader leader;
    private final Replication replication;

    /** How long an up-to-date node stays ready without an update. It has one in every heartbeat period, unless it hangs. */
    private final long blockedNanos;

    private int goalTerm;
    private long goalIndex = UNKNOWN;

    /** The highest index that a leader has called committed. */
    private long committed;

    /** The index of the last snapshot that a leader has offered. */
    private long offered;

    private volatile long readyUntil;
    private volatile boolean hasLeader;

    CatchUp(NodeLoop loop, KnownLeader leader, Replication replication) {
        this.loop = loop;
        this.leader = leader;
        this.replication = replication;
        state = loop.state();
        blockedNanos = TimeUnit.SECONDS.toNanos(loop.raft().getConfig().getLeaderHeartbeatTimeoutSecs()) + GRACE_NANOS;
        readyUntil = loop.now();
    }

    boolean isDone() {
        return readyUntil - loop.now() > 0 && !loop.isStopped();
    }

    /** Returns whether the node follows a leader that it does not suspect, or leads with a quorum that responds. */
    boolean hasLeader() {
        return hasLeader;
    }

    void onAppend(AppendEntriesRequest append) {
        committed = Math.max(committed, append.getCommitIndex());
        if (append.getTerm() > goalTerm || goalIndex == UNKNOWN) {
            goalTerm = append.getTerm();
            goalIndex = committed;
        }
    }

    void onOffer(InstallSnapshotRequest offer) {
        offered = Math.max(offered, offer.getSnapshotIndex());
    }

    void update() {
        if (loop.isStopped()) {
            return;
        }
        boolean leads = replication.refresh();
        hasLeader = leads ? replication.hasQuorum(Progress::isResponsive) : state.leader() != null && !leader.isDown();
        if (!hasLeader) {
            goalIndex = UNKNOWN;
        } else if (leads) {
            goalIndex = 0;
        }
        long now = loop.now();
        long applied = state.lastApplied();
        if (applied < offered || committed - applied > loop.raft().getConfig().getMaxPendingLogEntryCount()) {
            goalIndex = goalIndex == UNKNOWN ? UNKNOWN : committed;
            readyUntil = now;
        } else if (applied >= goalIndex && termAt(applied) == state.term()) {
            // The term matters, because a new leader knows what is committed only once it has committed an entry.
            goalIndex = committed;
            readyUntil = now + (applied >= committed ? blockedNanos : GRACE_NANOS);
        } else if (readyUntil - now > GRACE_NANOS) {
            readyUntil = now + GRACE_NANOS;
        }
    }

    private int termAt(long index) {
        RaftLog log = state.log();
        return (index == log.snapshotIndex() ? log.snapshotEntry() : log.getLogEntry(index)).getTerm();
    }
}
