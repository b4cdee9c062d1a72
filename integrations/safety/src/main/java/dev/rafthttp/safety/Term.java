package dev.rafthttp.safety;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** What is known of one term: who led it, who voted for whom, and what its leader had committed. Guarded by the checker. */
final class Term {
    /** Enough for a cluster of any size that Raft is used with. */
    private static final int MAX_VOTERS = 64;

    private record Vote(long candidate, Seen seen) {}

    private final long number;
    private final Map<Long, Vote> votes = new HashMap<>();
    private @Nullable Seen leader;

    private long commit;

    Term(long number) {
        this.number = number;
    }

    long number() {
        return number;
    }

    /** A member has sent what only a leader sends. */
    void isLedBy(Seen seen, Violations violations) {
        Seen known = leader;
        if (known == null) {
            leader = seen;
            // A leader has voted for itself. If it has not, that is its error in this term.
            votesFor(seen.from(), seen.from(), seen, violations);
        } else if (known.from() != seen.from()) {
            violations.add(
                    SafetyProperty.ELECTION_SAFETY,
                    number,
                    0,
                    "term " + number + " has two leaders, " + Long.toHexString(known.from()) + " and "
                            + Long.toHexString(seen.from()),
                    known.says("only a leader sends it"),
                    seen.says("only a leader sends it"));
        }
    }

    /** A member has voted. A candidate votes for itself. */
    void votesFor(long candidate, long voter, Seen seen, Violations violations) {
        Vote known = votes.get(voter);
        if (known == null) {
            if (votes.size() < MAX_VOTERS) {
                votes.put(voter, new Vote(candidate, seen));
            }
        } else if (known.candidate != candidate) {
            violations.add(
                    SafetyProperty.SINGLE_VOTE,
                    number,
                    voter,
                    "member " + Long.toHexString(voter) + " voted twice in term " + number + ", for "
                            + Long.toHexString(known.candidate) + " and for " + Long.toHexString(candidate),
                    known.seen.says(vote(voter, known.candidate)),
                    seen.says(vote(voter, candidate)));
        }
    }

    private static String vote(long voter, long candidate) {
        return "a vote for " + (voter == candidate ? "itself" : Long.toHexString(candidate));
    }

    /** Entries up to this index are known to be committed in this term. */
    long commit() {
        return commit;
    }

    /** Entries up to this index are committed, of those that the leader has shown and will show. */
    void commits(long index) {
        commit = Math.max(commit, index);
    }
}
