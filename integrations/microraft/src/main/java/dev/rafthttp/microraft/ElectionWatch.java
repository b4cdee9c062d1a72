package dev.rafthttp.microraft;

import io.microraft.RaftNode;
import io.microraft.RaftNodeStatus;
import io.microraft.RaftRole;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.impl.state.RaftState;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Works around a bug of MicroRaft 0.7 by which an election may never begin. A follower that has just come back may hear
 * from the leader of its own term while its pre-vote is under way. MicroRaft then never ends that pre-vote, and as long
 * as it lasts, the follower does not react when its leader falls silent. If this follower has the longest log, no other
 * member can be elected either.
 *
 * <p>The check runs on the node's executor, the only thread that may use MicroRaft's state.
 */
final class ElectionWatch {
    private static final Logger LOG = LoggerFactory.getLogger(ElectionWatch.class);

    /** MicroRaft's own class, because its interface does not show pre-votes. */
    private final RaftNodeImpl raft;

    private ElectionWatch(RaftNodeImpl raft) {
        this.raft = raft;
    }

    /** Checks a node once per heartbeat period, as MicroRaft checks its leader, until it terminates. Any thread. */
    static void start(RaftNode node) {
        if (node instanceof RaftNodeImpl raft) {
            new ElectionWatch(raft).schedule();
        }
    }

    private void schedule() {
        try {
            raft.getExecutor().schedule(this::check, raft.getConfig().getLeaderHeartbeatPeriodSecs(), TimeUnit.SECONDS);
        } catch (RejectedExecutionException e) {
            if (!isTerminated()) {
                throw e;
            }
        }
    }

    private void check() {
        if (isTerminated()) {
            return;
        }
        RaftState state = raft.state();
        if (state.role() == RaftRole.FOLLOWER
                && state.leader() != null
                && state.preCandidateState() != null
                && raft.isLeaderHeartbeatTimeoutElapsed()) {
            LOG.info(
                    "member {}: the leader {} of group {} is silent, and an old pre-vote never ended; starting an election",
                    raft.getLocalEndpoint(),
                    state.leader(),
                    raft.getGroupId());
            raft.leader(null);
            raft.runPreVote();
        }
        schedule();
    }

    private boolean isTerminated() {
        return RaftNodeStatus.isTerminal(raft.getStatus());
    }
}
