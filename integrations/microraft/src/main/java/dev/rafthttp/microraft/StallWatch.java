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
 * Works around a MicroRaft 0.7 bug that can prevent elections. If a restarted follower receives a message from the
 * leader of its own term during a pre-vote, MicroRaft never ends the pre-vote, and the follower ignores later leader
 * timeouts. If that follower has the longest log, no other member can be elected either.
 *
 * <p>The check runs on the node's executor, the only thread that may access MicroRaft's state.
 */
final class StallWatch {
    private static final Logger LOG = LoggerFactory.getLogger(StallWatch.class);

    /** The implementation class is required because the interface does not expose pre-vote state. */
    private final RaftNodeImpl raft;

    private StallWatch(RaftNodeImpl raft) {
        this.raft = raft;
    }

    /** Starts checking a node once per heartbeat period until it terminates. May be called from any thread. */
    static void start(RaftNode node) {
        if (node instanceof RaftNodeImpl raft) {
            new StallWatch(raft).schedule();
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
                    "member {}: leader {} of group {} timed out with a pre-vote still pending; starting a new pre-vote",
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
