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

    private boolean isDown;
    private long reachableNanos;

    KnownLeader(NodeLoop loop) {
        this.loop = loop;
        state = loop.state();
        reachableNanos = loop.now();
    }

    /** Must be called after the node has handled an append of its current leader. */
    void onAppend() {
        isDown = false;
        reachableNanos = loop.now();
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

    /** Returns the leader if it should be sent requests now. */
    @Nullable RaftEndpoint forRequests() {
        if (loop.now() - reachableNanos < 0) {
            loop.wakeAt(reachableNanos);
            return null;
        }
        return isDown ? null : state.leader();
    }
}
