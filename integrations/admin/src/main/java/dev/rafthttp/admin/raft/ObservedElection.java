package dev.rafthttp.admin.raft;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.MemberId;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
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
    private final long startedAt;
    private final Optional<MemberId> previousLeader;
    private final Optional<Double> silentSeconds;

    /** The last term for which each candidate has requested votes. */
    @GuardedBy("this") private final Map<MemberId, Long> requestedTerms = new HashMap<>();

    /** Whether the winner's campaign was not observed, in which case the observed ones did not decide the election. */
    @GuardedBy("this") private boolean isMissed;

    @GuardedBy("this") private @Nullable MemberId initiator;

    @GuardedBy("this") private boolean transfer;

    @GuardedBy("this") private boolean hasVoteRequest;

    @GuardedBy("this") private long campaigns;

    @GuardedBy("this") private long term;

    @GuardedBy("this") private @Nullable MemberId winner;

    @GuardedBy("this") private @Nullable Instant ended;

    @GuardedBy("this") private String outcome = "open";

    @GuardedBy("this") private Optional<Double> leaderlessSeconds = Optional.empty();

    /** @param silentSeconds the time since the previous leader's last message, if known */
    ObservedElection(long group, @Nullable MemberId previousLeader, Optional<Double> silentSeconds, long now) {
        this.startedAt = now;
        this.group = group;
        this.previousLeader = Optional.ofNullable(previousLeader);
        this.silentSeconds = silentSeconds;
    }

    /** Returns whether the election consists of one member's pre-votes, which do not show that the group lacks a leader. */
    synchronized boolean isOnlyPreVoteOf(MemberId member) {
        return !hasVoteRequest && requestedTerms.size() == 1 && requestedTerms.containsKey(member);
    }

    /** Records a vote or pre-vote request. */
    synchronized void voteRequested(MemberId candidate, long requestedTerm, boolean isPreVote, boolean isTransfer) {
        hasVoteRequest |= !isPreVote;
        if (initiator == null) {
            initiator = candidate;
            transfer = isTransfer;
        }
        if (requestedTerms.size() < ObservedGroup.MAX_MEMBERS || requestedTerms.containsKey(candidate)) {
            requestedTerms.merge(candidate, requestedTerm, Math::max);
        }
        if (requestedTerm > term) {
            term = requestedTerm;
            campaigns++;
        }
    }

    synchronized void end(MemberId leader, long leaderTerm, boolean isNewTerm) {
        outcome = isNewTerm ? "won" : "failed";
        isMissed = isNewTerm && requestedTerms.getOrDefault(leader, 0L) < leaderTerm;
        winner = leader;
        term = leaderTerm;
        ended = Instant.now();
    }

    /**
     * Records how long the group had no leader, and returns whether the winner had to replace the previous leader.
     *
     * @param lastMessageAt when the previous leader was last heard
     * @param cutAt when its connections last closed
     */
    synchronized boolean measure(long lastMessageAt, long cutAt, long now) {
        // An idle leader may have been alive long after its last message. A closed connection or a transfer shows that.
        boolean isCut = cutAt >= lastMessageAt;
        long since = isCut ? Math.min(cutAt, startedAt) : transfer ? startedAt : lastMessageAt;
        leaderlessSeconds = Optional.of(RaftStatus.seconds(now - since)).filter(any -> isCut || !isMissed);
        return (isCut || !transfer) && !previousLeader.equals(Optional.ofNullable(winner));
    }

    /** Records that the result will not be observed. */
    synchronized void abandon() {
        outcome = "unknown";
    }

    synchronized RaftStatus.Election status() {
        boolean isObserved = !isMissed;
        return new RaftStatus.Election(
                Long.toUnsignedString(group),
                Optional.of(started).filter(any -> isObserved),
                Optional.ofNullable(ended).filter(any -> isObserved),
                outcome,
                Optional.ofNullable(initiator).filter(any -> isObserved),
                transfer && isObserved,
                previousLeader,
                silentSeconds.filter(any -> isObserved),
                leaderlessSeconds,
                Optional.ofNullable(winner),
                term,
                isObserved ? campaigns : 0);
    }
}
