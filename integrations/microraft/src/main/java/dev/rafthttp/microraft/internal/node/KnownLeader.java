package dev.rafthttp.microraft.internal.node;

import io.microraft.RaftEndpoint;
import io.microraft.impl.state.RaftState;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** What a follower knows about its leader beyond MicroRaft's state. Confined to the node's executor. */
final class KnownLeader {
    /** Enough to reopen a stream. A write that is sent into a broken one would end as indeterminate. */
    private static final long UNREACHABLE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final NodeLoop loop;
    private final RaftState state;

    private NodeMessage.@Nullable Heartbeat announcement;
    private boolean isDown;
    private long reachableNanos;

    KnownLeader(NodeLoop loop) {
        this.loop = loop;
        state = loop.state();
        reachableNanos = loop.now();
    }

    /** Must be called after the node has handled an append of its current leader. */
    void onAppend(NodeMessage append) {
        isDown = false;
        reachableNanos = loop.now();
        if (append instanceof NodeMessage.Heartbeat heartbeat) {
            announcement = heartbeat;
        }
    }

    void onUnreachable(Predicate<RaftEndpoint> replicas) {
        if (isAmong(replicas)) {
            reachableNanos = loop.now() + UNREACHABLE_NANOS;
        }
    }

    void onDown(Predicate<RaftEndpoint> replicas) {
        isDown |= isAmong(replicas);
    }

    private boolean isAmong(Predicate<RaftEndpoint> replicas) {
        RaftEndpoint leader = state.leader();
        return leader != null && replicas.test(leader);
    }

    private NodeMessage.@Nullable Heartbeat current() {
        return announcement != null && announcement.message().getTerm() == state.term() ? announcement : null;
    }

    /** Returns whether the current leader, or the last one if there is none, does not rely on this node's timer. */
    boolean confirmsLeaseReads() {
        NodeMessage.Heartbeat heartbeat = state.leader() == null ? announcement : current();
        return heartbeat != null && heartbeat.confirmsLeaseReads();
    }

    /** Returns the leader if it should be sent requests now. */
    @Nullable RaftEndpoint forRequests() {
        if (loop.now() - reachableNanos < 0) {
            loop.wakeAt(reachableNanos);
            return null;
        }
        NodeMessage.Heartbeat heartbeat = current();
        return heartbeat != null && heartbeat.acceptsForwarded() && !isDown ? state.leader() : null;
    }

    /** Returns whether the leader is known to be of a version that would never respond to a request. */
    boolean ignoresRequests() {
        NodeMessage.Heartbeat heartbeat = current();
        return heartbeat != null && !heartbeat.acceptsForwarded() && state.leader() != null;
    }
}
