package dev.rafthttp.kvstore.kv;

import io.microraft.RaftNode;
import io.microraft.RaftNodeStatus;
import io.microraft.RaftRole;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.impl.state.RaftState;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Works around a bug of MicroRaft 0.7 by which an election may never begin. A follower that has just come back may hear
 * from the leader of its own term while its pre-vote is under way. MicroRaft then never ends that pre-vote, and as long
 * as it lasts, the follower does not react when its leader falls silent. If this follower has the longest log, no other
 * member can be elected either.
 *
 * <p>Runs on the member's Raft thread, the only thread that may use MicroRaft's state.
 */
final class ElectionWatch implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(ElectionWatch.class);

    /** The interval at which MicroRaft itself checks its leader. */
    private static final long PERIOD_SECONDS = 1;

    private final RaftLoop loop;
    private final RaftNodeImpl raft;

    /** @param raft must be MicroRaft's own class, because its interface does not show pre-votes */
    ElectionWatch(RaftLoop loop, RaftNode raft) {
        this.loop = loop;
        this.raft = (RaftNodeImpl) raft;
    }

    /** Begins to watch, until the member ends. */
    void start() {
        loop.schedule(this, PERIOD_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    public void run() {
        if (RaftNodeStatus.isTerminal(raft.getStatus())) {
            // This was due when the member ended. The loop takes nothing for later any more.
            return;
        }
        RaftState state = raft.state();
        if (state.role() == RaftRole.FOLLOWER
                && state.leader() != null
                && state.preCandidateState() != null
                && raft.isLeaderHeartbeatTimeoutElapsed()) {
            LOG.info(
                    "member {}: the leader {} is silent, and an old pre-vote never ended; starting an election",
                    raft.getLocalEndpoint(),
                    state.leader());
            raft.leader(null);
            raft.runPreVote();
        }
        start();
    }
}
