package dev.rafthttp.microraft.internal.node;

import io.microraft.RaftEndpoint;
import io.microraft.impl.state.RaftState;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** What a follower knows about its leader beyond MicroRaft's state. Confined to the node's executor. */
final class KnownLeader {
    private final RaftState state;

    private NodeMessage.@Nullable Heartbeat announcement;
    private boolean isUnreachable;

    KnownLeader(RaftState state) {
        this.state = state;
    }

    /** Must be called after the node has handled an append of its current leader. */
    void onAppend(NodeMessage append) {
        isUnreachable = false;
        if (append instanceof NodeMessage.Heartbeat heartbeat) {
            announcement = heartbeat;
        }
    }

    void onUnreachable(Predicate<RaftEndpoint> replicas) {
        isUnreachable |= isAmong(replicas);
    }

    boolean isAmong(Predicate<RaftEndpoint> replicas) {
        RaftEndpoint leader = state.leader();
        return leader != null && replicas.test(leader);
    }

    private NodeMessage.@Nullable Heartbeat current() {
        return announcement != null && announcement.message().getTerm() == state.term() ? announcement : null;
    }

    /** Returns whether the leader has promised that it does not rely on its followers' timers. */
    boolean confirmsLeaseReads() {
        NodeMessage.Heartbeat heartbeat = current();
        return heartbeat != null && heartbeat.confirmsLeaseReads();
    }

    /** Returns the leader if it should be sent requests now. */
    @Nullable RaftEndpoint forRequests() {
        NodeMessage.Heartbeat heartbeat = current();
        return heartbeat != null && heartbeat.acceptsForwarded() && !isUnreachable ? state.leader() : null;
    }

    /** Returns whether the leader is known to be of a version that would never respond to a request. */
    boolean ignoresRequests() {
        NodeMessage.Heartbeat heartbeat = current();
        return heartbeat != null && !heartbeat.acceptsForwarded() && state.leader() != null;
    }
}
