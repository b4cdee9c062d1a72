package dev.rafthttp.microraft;

import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.RaftNodeStatus;
import io.microraft.RaftRole;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.impl.log.SnapshotChunkCollector;
import io.microraft.impl.state.RaftState;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Works around MicroRaft 0.7 bugs that stall an election or a snapshot transfer indefinitely.
 *
 * <p>The check runs on the node's executor, the only thread that may access MicroRaft's state.
 */
final class StallWatch {
    private static final Logger LOG = LoggerFactory.getLogger(StallWatch.class);

    /** The implementation class is required because the interface does not expose pre-vote state. */
    private final RaftNodeImpl raft;

    /** The number of snapshot chunks received at the last check, or -1 if no snapshot was being received. */
    private int receivedChunks = -1;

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
        restartStalePreVote();
        expireChunkRequests();
        schedule();
    }

    /**
     * If a restarted follower receives a message from the leader of its own term during a pre-vote, MicroRaft never
     * ends the pre-vote, and the follower ignores later leader timeouts. If that follower has the longest log, no other
     * member can be elected either.
     */
    private void restartStalePreVote() {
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
    }

    /**
     * Cancels the requests for snapshot chunks if no chunk has arrived since the last check. The follower repeats them
     * when the leader next offers its snapshot.
     *
     * <p>MicroRaft has a timeout of the same length, but does not start it if a chunk arrives while no leader is known,
     * and may ignore it after a term change. The follower then never requests that chunk again.
     */
    private void expireChunkRequests() {
        SnapshotChunkCollector transfer = raft.state().snapshotChunkCollector();
        int previous = receivedChunks;
        receivedChunks = transfer == null ? -1 : transfer.getChunks().size();
        if (transfer == null || receivedChunks != previous) {
            return;
        }
        for (RaftEndpoint source : transfer.getSnapshottedMembers()) {
            // MicroRaft does not expose which chunk it has requested.
            for (int chunk = 0; chunk < transfer.getChunkCount(); chunk++) {
                transfer.cancelSnapshotChunkRequest(source, chunk);
            }
        }
    }

    private boolean isTerminated() {
        return RaftNodeStatus.isTerminal(raft.getStatus());
    }
}
