package dev.rafthttp.safety;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** One member's campaign for a term, and its leadership of that term if it follows. Guarded by the checker's lock. */
final class Candidacy {
    final MemberHistory member;
    final long term;

    /** Its vote request with the most up-to-date log. Requests differ only if it restarted in between. */
    @Nullable Request request;

    /** The members that have received its request and have not responded, once for each copy of it. */
    final List<MemberHistory> pendingVoters = new ArrayList<>();

    /** The members whose votes it may count, including itself. */
    final Set<MemberHistory> votes = new HashSet<>();

    /** Its first message as the leader. */
    @Nullable Seen leads;

    /** Whether it leads after an election within the history, so that all entries of its term are new. */
    boolean isElected;

    /** No entry of its own term has a lower index. */
    long firstOwnIndex = Long.MAX_VALUE;

    /** The entry that precedes those of its own term, once an append has shown it. */
    @Nullable LogPosition base;

    /** The highest commit index that it has announced. */
    long commit;

    final Map<MemberHistory, Follower> followers = new HashMap<>();

    record Request(LogPosition last, Seen seen) {}

    record Acknowledgement(long index, Seen seen) {}

    /** The replication to one member. */
    static final class Follower {
        /** The highest index in any message that it received. */
        long deliveredIndex;

        /** The highest index that it received before it was known to be in a later term. */
        long timelyIndex;

        /** The proof that it was in a later term when it received the indexes above {@link #timelyIndex}. */
        @Nullable Seen laterTerm;

        /** The highest index that a heartbeat has asked it to confirm. */
        long heartbeatIndex;

        /** The highest index that the leader may regard as acknowledged. An upper bound. */
        long matchIndex;

        /**
         * The highest entry that it must have stored. A lower bound. For the leader itself, the proof is a commit that
         * needed its own replica.
         */
        @Nullable Acknowledgement acknowledged;

        /** The value of {@link #acknowledged} at its last restart. */
        @Nullable Acknowledgement acknowledgedAtRestart;

        /** Whether its responses to the vote requests of earlier terms can no longer be waiting for a write. */
        boolean hasSettledVotes;

        /** It has received the leader's log up to this index. */
        long verifiedIndex;
    }

    Candidacy(MemberHistory member, long term) {
        this.member = member;
        this.term = term;
        votes.add(member);
    }

    Follower follower(MemberHistory other) {
        return followers.computeIfAbsent(other, any -> new Follower());
    }

    void recordRequest(LogPosition last, Seen seen) {
        firstOwnIndex = Math.min(firstOwnIndex, last.index() + 1);
        if (request == null || request.last.isBefore(last)) {
            request = new Request(last, seen);
        }
    }

    /** Records an entry of its log, and the one before it. */
    void recordEntry(LogPosition previous, LogPosition entry) {
        if (entry.term() == term) {
            firstOwnIndex = Math.min(firstOwnIndex, entry.index());
            // etcd sends a log term of 0 if the previous entry has been compacted.
            if (base == null && previous.term() < term && (previous.term() > 0 || previous.index() == 0)) {
                base = previous;
            }
        }
    }

    /** Returns the highest index that all known voters may have, and at least one follower. */
    long matchedByAllVoters() {
        return member.voters().stream()
                .filter(voter -> !voter.equals(member))
                .mapToLong(voter -> follower(voter).matchIndex)
                .min()
                .orElseGet(() -> matchedBy(2));
    }

    /** Returns the highest index that so many voters may have, counting the leader. There must be at least two. */
    long matchedBy(int voters) {
        return followers.entrySet().stream()
                .filter(each -> each.getKey().mayBeVoter())
                .map(each -> each.getValue().matchIndex)
                .sorted(Comparator.reverseOrder())
                .skip(voters - 2L)
                .findFirst()
                .orElse(0L);
    }
}
