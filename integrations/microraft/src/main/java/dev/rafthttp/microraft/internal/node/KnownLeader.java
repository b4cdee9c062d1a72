package dev.rafthttp.microraft.internal.node;

import io.microraft.RaftEndpoint;
import io.microraft.impl.state.RaftState;
import io.microraft.model.message.AppendEntriesRequest;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What a follower knows about its leader beyond MicroRaft's state. Confined to the node's executor.
 *
 * <p>A leader that is reported down stays a <em>suspect</em> until it has shown that it both receives and leads: by a
 * response to this node's pre-vote, and then a heartbeat. Its heartbeats alone prove nothing, because nobody may be able
 * to reach it, and an append may be older than the report.
 */
final class KnownLeader {
    /** Enough to reopen a stream. A write that is sent into a broken one would end as indeterminate. */
    private static final long UNREACHABLE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final NodeLoop loop;
    private final RaftState state;

    private @Nullable RaftEndpoint suspect;
    private int suspectTerm;
    private boolean hasSuspectResponded;
    private long reachableNanos;

    KnownLeader(NodeLoop loop) {
        this.loop = loop;
        state = loop.state();
        reachableNanos = loop.now();
    }

    /** Returns whether the leader, or the last one if there is none, is a suspect. */
    boolean isDown() {
        return suspect != null;
    }

    /** Must be called after the node has handled an append of its current leader. */
    void onAppend(AppendEntriesRequest append) {
        reachableNanos = loop.now();
        if (append.getTerm() != suspectTerm
                || !append.getSender().equals(suspect)
                || (hasSuspectResponded && append.getLogEntries().isEmpty())) {
            suspect = null;
        }
    }

    void onLeading() {
        suspect = null;
    }

    void onPreVoteResponse(RaftEndpoint sender) {
        hasSuspectResponded |= sender.equals(suspect);
    }

    void onUnreachable(Predicate<RaftEndpoint> replicas) {
        RaftEndpoint leader = state.leader();
        if (leader != null && replicas.test(leader)) {
            reachableNanos = loop.now() + UNREACHABLE_NANOS;
        }
    }

    /** Returns whether the report concerns the leader, and is news. */
    boolean onDown(Predicate<RaftEndpoint> replicas) {
        // A candidate that has this node's vote may have won, and died before its first heartbeat.
        RaftEndpoint expected = state.leader() == null ? state.votedEndpoint() : state.leader();
        if (expected == null || !replicas.test(expected)) {
            return false;
        }
        boolean isNews = !expected.equals(suspect) || suspectTerm != state.term() || hasSuspectResponded;
        suspect = expected;
        suspectTerm = state.term();
        hasSuspectResponded = false;
        return isNews;
    }

    /** Returns the leader if it should be sent requests now. */
    @Nullable RaftEndpoint forRequests() {
        if (loop.now() - reachableNanos < 0) {
            loop.wakeAt(reachableNanos);
            return null;
        }
        return isDown() ? null : state.leader();
    }
}
