package dev.rafthttp.safety;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The directions between two members, each with the numbers that may only grow in its messages. Guarded by the checker. */
final class Links {
    /** Enough for a cluster of 64 members. */
    static final int MAX = 4096;

    /** One direction between two members. */
    static final class Link {
        private final long from;
        private final long to;

        /** The sender's terms. Not those of MsgApp and MsgSnap, which have lanes of their own. */
        private final HighWater terms = new HighWater();

        /** The sender's commit indexes as the leader of one term. */
        private HighWater commits = new HighWater();

        private long commitTerm;

        /** The origin of the entry that a message in this direction was the first to show. */
        private SharedLog.@Nullable Origin latestOrigin;

        private Link(long from, long to) {
            this.from = from;
            this.to = to;
        }

        long from() {
            return from;
        }

        long to() {
            return to;
        }

        /** The origin of an entry that a message in this direction shows. Most entries share theirs with the one before. */
        SharedLog.Origin origin(SharedLog.Shown entry, long previousTerm) {
            SharedLog.Origin known = latestOrigin;
            if (known == null || !known.isOf(entry, previousTerm)) {
                known = new SharedLog.Origin(
                        entry.leader(),
                        entry.term(),
                        previousTerm,
                        this,
                        entry.seen().type());
                latestOrigin = known;
            }
            return known;
        }

        /** A member has sent a message with its term. */
        void hasTerm(Seen seen, Violations violations) {
            terms.saw(seen.term(), seen)
                    .ifPresent(before -> violations.add(
                            SafetyProperty.CURRENT_TERM,
                            seen.term(),
                            from,
                            "the term of member " + Long.toHexString(from) + " went back from " + before.value()
                                    + " to " + seen.term(),
                            before.seen().says("its term is " + before.value()),
                            seen.says("its term is " + seen.term())));
        }

        /** A leader has sent a MsgApp with its commit index. */
        void hasCommit(long commit, Seen seen, Violations violations) {
            if (seen.term() > commitTerm) {
                commitTerm = seen.term();
                commits = new HighWater();
            }
            if (seen.term() == commitTerm) {
                commits.saw(commit, seen)
                        .ifPresent(before -> violations.add(
                                SafetyProperty.COMMIT_INDEX,
                                seen.term(),
                                from,
                                "the commit index of member " + Long.toHexString(from) + ", the leader of term "
                                        + seen.term() + ", went back from " + before.value() + " to " + commit,
                                before.seen().says("its commit index is " + before.value()),
                                seen.says("its commit index is " + commit)));
            }
        }
    }

    private record Ends(long from, long to) {}

    private final int max;

    /** The one that has been silent longest is the first. */
    private final Map<Ends, Link> byEnds = new LinkedHashMap<>(4, 0.75f, true);

    /** Most messages follow another one of the same direction. */
    private @Nullable Link latest;

    Links(int max) {
        this.max = max;
    }

    /** The direction of a message. Members come and go, so a new one may take the place of an old one. */
    Link of(Seen seen) {
        Link known = latest;
        if (known != null && known.from() == seen.from() && known.to() == seen.to()) {
            return known;
        }
        Ends ends = new Ends(seen.from(), seen.to());
        Link link = byEnds.get(ends);
        if (link == null) {
            if (byEnds.size() == max) {
                byEnds.remove(byEnds.keySet().iterator().next());
            }
            link = new Link(seen.from(), seen.to());
            byEnds.put(ends, link);
        }
        latest = link;
        return link;
    }
}
