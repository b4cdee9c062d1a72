package dev.rafthttp.admin.raft;

import dev.rafthttp.MemberId;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * All campaigns of a group until it has a leader again. So a hundred terms without a quorum are one entry of the timeline.
 * Any thread. Guarded by its own lock, under which no other is taken.
 */
final class ObservedElection {

    private final long group;
    private final Instant started = Instant.now();
    private final Optional<MemberId> previousLeader;
    private final Optional<Double> silentSeconds;
    private @Nullable MemberId initiator;
    private boolean transfer;
    private long campaigns;
    private long term;
    private @Nullable MemberId winner;
    private @Nullable Instant ended;
    private String outcome = "open";

    /** @param silentNanos since the last message of the previous leader */
    ObservedElection(long group, @Nullable MemberId previousLeader, long silentNanos) {
        this.group = group;
        this.previousLeader = Optional.ofNullable(previousLeader);
        this.silentSeconds = this.previousLeader.map(any -> RaftStatus.seconds(silentNanos));
    }

    /** A candidate asks for a vote or a pre-vote. */
    synchronized void asked(MemberId candidate, long askedTerm, boolean isTransfer) {
        if (initiator == null) {
            initiator = candidate;
            transfer = isTransfer;
        }
        if (askedTerm > term) {
            term = askedTerm;
            campaigns++;
        }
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
                campaigns);
    }
}
