package dev.rafthttp.safety;

import dev.rafthttp.MemberId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What the history shows about one member, across all terms. Compared by identity. Guarded by the checker's lock. */
final class MemberHistory {
    final MemberId id;

    /** Those whom it has asked for a vote, or voted for. */
    final Set<MemberHistory> electorate = new HashSet<>();

    /** The candidates whose vote requests it has received. */
    final Set<MemberHistory> askedBy = new HashSet<>();

    /** Whether it has campaigned or granted a vote. */
    boolean hasVoted;

    /** Whether any member has ever declared it a learner. */
    boolean isLearner;

    /** Whether another member has ever declared it a voter. A node that omits itself appears as a voter. */
    boolean isDeclaredVoter;

    @Nullable Set<MemberId> statedVoters;

    /** The first term that it cannot have won before the history began. */
    long firstNewTerm = Long.MAX_VALUE;

    /** The message with the highest term that it must have stored: a vote, a promise or a leader's. */
    @Nullable Seen storedTerm;

    /** The value of {@link #storedTerm} at its last restart. */
    @Nullable Seen storedTermAtRestart;

    /** What each member has delivered to it as a leader. */
    final Map<MemberHistory, ReceivedAppends> appends = new HashMap<>();

    /** The highest index of a snapshot that it has received. */
    long snapshotIndex;

    /** It may have any entry up to this index, because it received a snapshot or entries that cannot be read. */
    long assumedIndex;

    /** It may have any entry up to this term. */
    long assumedTerm;

    MemberHistory(MemberId id) {
        this.id = id;
    }

    void recordStoredTerm(Seen proof) {
        firstNewTerm = Math.min(firstNewTerm, proof.term() + 1);
        if (storedTerm == null || proof.term() > storedTerm.term()) {
            storedTerm = proof;
        }
    }

    /**
     * Returns itself and the voters of its electorate. Unless the membership changes, these are some or all of the
     * voters, so a quorum of them is never too large.
     */
    List<MemberHistory> voters() {
        return Stream.concat(Stream.of(this), electorate.stream().filter(each -> each.hasVoted && !each.isLearner))
                .distinct()
                .toList();
    }

    /**
     * Returns whether a leader may count its replica. A promotion may be declared after it has taken effect, but until
     * then the new majority still contains a {@linkplain #commitQuorum quorum} of the old voters.
     */
    boolean mayBeVoter() {
        return !isLearner || isDeclaredVoter;
    }

    int electionQuorum() {
        return voters().size() / 2 + 1;
    }

    /** Half of an even number of voters overlaps every election quorum, and MicroRaft commits with that. */
    int commitQuorum() {
        return (voters().size() + 1) / 2;
    }

    @Override
    public String toString() {
        return id.toString();
    }
}
