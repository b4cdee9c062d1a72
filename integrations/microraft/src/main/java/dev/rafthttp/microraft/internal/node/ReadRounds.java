package dev.rafthttp.microraft.internal.node;

import io.microraft.RaftEndpoint;
import io.microraft.exception.NotLeaderException;
import io.microraft.exception.RaftException;
import io.microraft.impl.RaftNodeImpl;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;

/**
 * Confirms that a node still leads, before it answers a linearizable read. A <em>round</em> covers the reads that have
 * arrived since the last one, and is complete once a quorum has responded to a heartbeat that was built after it began.
 * Unlike MicroRaft's rounds, these overlap. Confined to the node's executor.
 */
final class ReadRounds {
    private final NodeLoop loop;
    private final Replication replication;
    private final Queue<Read> pending = new ArrayDeque<>();
    private boolean needsRound;

    private record Read(int term, long round, Runnable confirmed, Consumer<RaftException> refused) {}

    ReadRounds(NodeLoop loop, Replication replication) {
        this.loop = loop;
        this.replication = replication;
    }

    /**
     * Adds a read.
     *
     * @param confirmed runs at a moment when the node has applied every write that had completed before this call
     */
    void add(Runnable confirmed, Consumer<RaftException> refused) {
        RaftNodeImpl raft = loop.raft();
        if (!isVotingLeader()) {
            refused.accept(notLeader());
        } else if (pending.size() >= raft.getConfig().getMaxPendingLogEntryCount()) {
            refused.accept(raft.newCannotReplicateException());
        } else {
            pending.add(new Read(raft.state().term(), replication.round() + 1, confirmed, refused));
            needsRound = true;
        }
    }

    private boolean isVotingLeader() {
        return replication.refresh() && loop.state().isVotingMember(loop.raft().getLocalEndpoint());
    }

    private RaftException notLeader() {
        RaftEndpoint local = loop.raft().getLocalEndpoint();
        RaftEndpoint leader = loop.state().leader();
        return new NotLeaderException(local, local.equals(leader) ? null : leader);
    }

    /** Begins a round if a read needs one, and finishes the reads whose round is complete or never will be. */
    void advance() {
        if (needsRound) {
            needsRound = false;
            replication.beginRound();
        }
        while (!pending.isEmpty() && !loop.isStopped()) {
            Read read = pending.element();
            if (!isVotingLeader() || read.term != loop.state().term()) {
                pending.remove().refused.accept(notLeader());
            } else if (isConfirmed(read.round)) {
                pending.remove().confirmed.run();
            } else {
                return;
            }
        }
    }

    /** A leader knows what is committed only once it has committed an entry of its own term. */
    private boolean isConfirmed(long round) {
        return replication.hasCommittedInTerm()
                && replication.hasQuorum(follower -> follower.confirmedRound() >= round);
    }

    void onTermination() {
        while (!pending.isEmpty()) {
            pending.remove().refused.accept(notLeader());
        }
    }
}
