package dev.rafthttp.admin.raft;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.raft.RaftStatus.LinkChange;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * All campaigns of a group until it has a leader again. So a hundred terms without a quorum are one entry of the timeline.
 * Any thread. Guarded by its own lock, under which no other is taken.
 */
final class ObservedElection {

    /** Enough for the pre-votes and votes of two candidates. */
    private static final int MAX_ROUNDS = 4;

    private final long group;
    private final Instant started = Instant.now();
    private final Optional<MemberId> previousLeader;
    private final Optional<Double> silentSeconds;
    private final List<LinkChange> before;
    private final List<Round> rounds = new ArrayList<>(2);
    private @Nullable MemberId initiator;
    private boolean transfer;
    private long campaigns;
    private long term;
    private @Nullable MemberId winner;
    private @Nullable Instant ended;
    private String outcome = "open";

    private enum Vote {
        NO_RESPONSE,
        GRANTED,
        REJECTED
    }

    private record Round(MemberId candidate, long term, boolean preVote, Map<MemberId, Vote> votes) {

        List<MemberId> voters(Vote vote) {
            return votes.keySet().stream()
                    .filter(voter -> votes.get(voter) == vote)
                    .toList();
        }
    }

    /** @param silentNanos since the last message of the previous leader */
    ObservedElection(long group, @Nullable MemberId previousLeader, long silentNanos, List<LinkChange> before) {
        this.group = group;
        this.previousLeader = Optional.ofNullable(previousLeader);
        this.silentSeconds = this.previousLeader.map(any -> RaftStatus.seconds(silentNanos));
        this.before = before;
    }

    /** A candidate asks for a vote. A late request is added to its round, even after the end. */
    synchronized void asked(MemberId candidate, MemberId voter, long askedTerm, boolean preVote, boolean isTransfer) {
        Round round = lastRoundOf(candidate, preVote);
        if (round == null || round.term() != askedTerm) {
            if (ended != null) {
                return;
            }
            if (campaigns++ == 0) {
                initiator = candidate;
                transfer = isTransfer;
            }
            if (rounds.size() == MAX_ROUNDS) {
                rounds.remove(0);
            }
            term = askedTerm;
            round = new Round(candidate, askedTerm, preVote, new TreeMap<>());
            rounds.add(round);
        }
        if (round.votes().size() < ObservedGroup.MAX_MEMBERS) {
            round.votes().putIfAbsent(voter, Vote.NO_RESPONSE);
        }
    }

    /** WIRE: a rejection has the voter's own term, and not that of the request. */
    synchronized void voted(MemberId candidate, MemberId voter, long votedTerm, boolean preVote, boolean isRejected) {
        Round round = lastRoundOf(candidate, preVote);
        if (round != null && (isRejected || round.term() == votedTerm)) {
            round.votes().replace(voter, isRejected ? Vote.REJECTED : Vote.GRANTED);
        }
    }

    private @Nullable Round lastRoundOf(MemberId candidate, boolean preVote) {
        for (int i = rounds.size() - 1; i >= 0; i--) {
            Round round = rounds.get(i);
            if (round.candidate().equals(candidate) && round.preVote() == preVote) {
                return round;
            }
        }
        return null;
    }

    synchronized void end(MemberId leader, long leaderTerm, boolean isNewTerm) {
        outcome = isNewTerm ? "won" : "failed";
        winner = leader;
        term = leaderTerm;
        ended = Instant.now();
    }

    synchronized RaftStatus.Election status() {
        return new RaftStatus.Election(
                Long.toUnsignedString(group),
                started,
                Optional.ofNullable(ended),
                outcome,
                Optional.ofNullable(initiator),
                transfer,
                previousLeader,
                silentSeconds,
                Optional.ofNullable(winner),
                term,
                campaigns,
                rounds.stream()
                        .map(round -> new RaftStatus.Round(
                                round.candidate(),
                                round.term(),
                                round.preVote(),
                                round.voters(Vote.GRANTED),
                                round.voters(Vote.REJECTED),
                                round.voters(Vote.NO_RESPONSE)))
                        .toList(),
                before);
    }
}
