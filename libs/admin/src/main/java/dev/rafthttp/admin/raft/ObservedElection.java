package dev.rafthttp.admin.raft;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.MemberId;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Tracks an election from the first campaign until the group has a leader again, so that a series of failed campaigns
 * appears as a single timeline entry.
 *
 * <p>Thread-safe. No other lock is acquired while holding this object's lock.
 */
final class ObservedElection {

    private final long group;
    private final Instant started = Instant.now();
    private final Optional<MemberId> previousLeader;
    private final Optional<Double> silentSeconds;

    @GuardedBy("this") private @Nullable MemberId initiator;

    @GuardedBy("this") private boolean transfer;

    @GuardedBy("this") private long campaigns;

    @GuardedBy("this") private long term;

    @GuardedBy("this") private @Nullable MemberId winner;

    @GuardedBy("this") private @Nullable Instant ended;

    @GuardedBy("this") private String outcome = "open";

    /** @param silentNanos the time since the previous leader's last message */
    ObservedElection(long group, @Nullable MemberId previousLeader, long silentNanos) {
        this.group = group;
        this.previousLeader = Optional.ofNullable(previousLeader);
        this.silentSeconds = this.previousLeader.map(any -> RaftStatus.seconds(silentNanos));
    }

    /** Records a vote or pre-vote request. */
    synchronized void voteRequested(MemberId candidate, long requestedTerm, boolean isTransfer) {
        if (initiator == null) {
            initiator = candidate;
            transfer = isTransfer;
        }
        if (requestedTerm > term) {
            term = requestedTerm;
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
