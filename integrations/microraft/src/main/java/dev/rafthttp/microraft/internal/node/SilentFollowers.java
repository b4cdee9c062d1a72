package dev.rafthttp.microraft.internal.node;

import io.microraft.RaftEndpoint;
import io.microraft.impl.state.RaftState;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a leader does about followers that leave its heartbeats unanswered. It counts heartbeat periods instead of time,
 * so that a pause of the leader itself counts only once. Confined to the node's executor.
 */
final class SilentFollowers {
    private static final Logger LOG = LoggerFactory.getLogger(SilentFollowers.class);

    private final NodeLoop loop;
    private final NodeHost host;
    private final RaftState state;
    private final Replication replication;
    private List<RaftEndpoint> shown = List.of();
    private boolean isCheckDue;

    SilentFollowers(NodeLoop loop, NodeHost host, Replication replication) {
        this.loop = loop;
        this.host = host;
        this.replication = replication;
        state = loop.state();
    }

    void onHeartbeatDue() {
        isCheckDue = true;
    }

    void advance() {
        if (!isCheckDue) {
            return;
        }
        isCheckDue = false;
        if (replication.refresh()) {
            stepDownWithoutQuorum();
        }
        show(replication.refresh() ? silentAtReachableMembers() : List.of());
    }

    /**
     * MicroRaft's own check also counts learners and a leader that has removed itself, and accepts half of the voters
     * before they can commit. A follower of such a leader would protect it, and so block the election of another.
     */
    private void stepDownWithoutQuorum() {
        long seconds = loop.raft().getConfig().getLeaderHeartbeatTimeoutSecs();
        long period = loop.raft().getConfig().getLeaderHeartbeatPeriodSecs();
        if (!replication.hasQuorum(follower -> (follower.silentPeriods() - 1) * period < seconds)) {
            LOG.warn("{} steps down, because no quorum of voters has responded for {} s", loop.name(), seconds);
            loop.raft().toFollower(state.term());
        }
    }

    /** The status already shows an unreachable member, and would otherwise repeat that for each of its groups. */
    private List<RaftEndpoint> silentAtReachableMembers() {
        long nanos = Progress.SILENT_PERIODS * replication.heartbeatPeriodNanos();
        return state.remoteMembers().stream()
                .filter(follower ->
                        replication.progressOf(follower).isSilent() && !host.wasUnreachable(follower, nanos))
                .toList();
    }

    private void show(List<RaftEndpoint> silent) {
        if (silent.equals(shown)) {
            return;
        }
        String text = silent.isEmpty()
                ? null
                : loop.name() + " leads, but gets no response from the replicas " + silent
                        + ", whose members are reachable; see those members' status and log";
        if (!shown.containsAll(silent)) {
            LOG.warn("{}", text);
        }
        shown = silent;
        host.setProblem(NodeHost.Problem.SILENT_FOLLOWERS, text);
    }
}
