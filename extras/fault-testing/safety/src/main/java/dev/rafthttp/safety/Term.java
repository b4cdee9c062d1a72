package dev.rafthttp.safety;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The observed leader, votes and commit index of one term. Guarded by the checker's lock. */
final class Term {
    /** The maximum number of votes recorded per term, well above any realistic Raft cluster size. */
    private static final int MAX_VOTERS = 64;

    private record Vote(long candidate, Seen seen) {}

    private final long number;
    private final Map<Long, Vote> votes = new HashMap<>();
    private final Map<Long, TermCommit> sharedCommits = new HashMap<>();
    private final TermCommit commit;
    private @Nullable Seen leader;

    Term(long number) {
        this.number = number;
        commit = new TermCommit(number, false);
    }

    long number() {
        return number;
    }

    /** Records the sender as the term's leader. Called for message types that only a leader sends. */
    void recordLeader(Seen seen, Violations violations) {
        Seen known = leader;
        if (known == null) {
            leader = seen;
            // A leader must have voted for itself, so any other vote from it in this term is a violation.
            recordVote(seen.from(), seen.from(), seen, violations);
        } else if (known.from() != seen.from()) {
            violations.add(
                    SafetyProperty.ELECTION_SAFETY,
                    number,
                    0,
                    "term " + number + " has two leaders, " + Long.toHexString(known.from()) + " and "
                            + Long.toHexString(seen.from()),
                    known.toObservation("sender acts as leader"),
                    seen.toObservation("sender acts as leader"));
        }
    }

    /** Records a vote, including a candidate's implicit vote for itself. */
    void recordVote(long candidate, long voter, Seen seen, Violations violations) {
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
                    known.seen.toObservation(vote(voter, known.candidate)),
                    seen.toObservation(vote(voter, candidate)));
        }
    }

    /**
     * Forgets a candidate's vote for itself, unless it has led the term. If it does so later, the vote counts again.
     */
    void forgetCandidacy(long member) {
        Vote vote = votes.get(member);
        if (vote != null && vote.candidate == member && (leader == null || leader.from() != member)) {
            votes.remove(member);
        }
    }

    private static String vote(long voter, long candidate) {
        return "sender votes for " + (voter == candidate ? "itself" : Long.toHexString(candidate));
    }

    /** Returns the estimated heap size. */
    int heapBytes() {
        return 320 + (140 * (votes.size() + sharedCommits.size()));
    }

    TermCommit commit() {
        return commit;
    }

    /** Returns the commit index of one of the term's several leaders. */
    TermCommit commitOf(long member) {
        if (sharedCommits.size() == MAX_VOTERS) {
            sharedCommits.clear();
        }
        return sharedCommits.computeIfAbsent(member, any -> new TermCommit(number, true));
    }
}
