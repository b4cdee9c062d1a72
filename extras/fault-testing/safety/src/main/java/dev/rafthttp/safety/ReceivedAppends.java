package dev.rafthttp.safety;

import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The appends, heartbeats and snapshots that one member has received from another. Guarded by the checker's lock.
 *
 * <p>It decides whether a successful response is a <em>promise</em>: one that a correct leader could count as a stored
 * replica. A response does not name its request, but a leader that matches responses to calls knows it, and may ignore
 * two kinds:
 *
 * <ul>
 *   <li>The response to a request without entries, which a follower may give from memory.
 *   <li>The response to a request of an earlier term, which may state the follower's term after a slow write.
 * </ul>
 *
 * A response is a promise only if it can be neither. This assumes at most one response for each request. The first kind
 * still claims that the logs match.
 */
final class ReceivedAppends {

    /** Bounds the memory for a follower that never responds. */
    private static final int MAX_INDEXES = 1024;

    private Seen latest;

    /** The highest index in a request of the latest term. */
    private long lastIndex;

    /** The highest index in a request of an earlier term. */
    private long earlierIndex;

    /** A response up to this index promises nothing new, or may be to a request that is not remembered. */
    private long ambiguousIndex;

    /** The number of requests without entries that may not have been responded to, by their index. */
    private final NavigableMap<Long, Long> unanswered = new TreeMap<>();

    ReceivedAppends(Seen first) {
        latest = first;
    }

    /** Returns the last request of the highest term. */
    Seen latest() {
        return latest;
    }

    /** @param index the request's last entry, or its previous entry if it has none */
    void add(Seen request, long index, boolean hasEntries) {
        if (request.term() < latest.term()) {
            earlierIndex = Math.max(earlierIndex, index);
            return;
        }
        if (request.term() > latest.term()) {
            earlierIndex = Math.max(earlierIndex, lastIndex);
        }
        latest = request;
        lastIndex = Math.max(lastIndex, index);
        if (!hasEntries && index > ambiguousIndex) {
            unanswered.merge(index, 1L, Long::sum);
            if (unanswered.size() > MAX_INDEXES) {
                ignoreUpTo(unanswered.firstKey());
            }
        }
    }

    /** Returns whether a successful response can only be to a request of the term that it states. */
    boolean claimsMatch(long term, long index) {
        return term == latest.term() && index > earlierIndex;
    }

    /**
     * Records a response that {@linkplain #claimsMatch claims a match}, and returns whether it is a new promise. Once
     * there are more responses with an index than requests without entries, one of them has followed a write, in
     * whichever order they left.
     */
    boolean promises(long index) {
        if (index <= ambiguousIndex) {
            return false;
        }
        if (unanswered.containsKey(index)) {
            unanswered.computeIfPresent(index, (any, count) -> count == 1 ? null : count - 1);
            return false;
        }
        ignoreUpTo(index);
        return true;
    }

    private void ignoreUpTo(long index) {
        ambiguousIndex = Math.max(ambiguousIndex, index);
        unanswered.headMap(ambiguousIndex, true).clear();
    }
}
