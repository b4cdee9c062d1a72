package dev.rafthttp.admin.raft;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.raft.RaftStatus.Follower;
import dev.rafthttp.admin.raft.RaftStatus.State;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The state of one Raft group, inferred from its messages. A member hosts at most one replica per group, so replicas
 * are identified by member ID. Timestamps are in nanoseconds since the observer started.
 *
 * <p>Thread-safe. Observing a message allocates memory only when a new follower appears, a follower lags for the first
 * time, or an election is in progress.
 */
final class ObservedGroup {

    /** Maximum number of members tracked per group, far above any realistic group size. */
    static final int MAX_MEMBERS = 64;

    /**
     * How long a leader is still treated as the current leader after its last message, even if it is unreachable or
     * another member is campaigning. The value is a typical election timeout.
     */
    private static final long MIN_LEASE = TimeUnit.SECONDS.toNanos(1);

    /**
     * Time without messages after which a leader or campaign is considered inactive. This is longer than several
     * heartbeat intervals in any Raft library.
     */
    private static final long STALE = TimeUnit.SECONDS.toNanos(10);

    /**
     * Time without a vote request after which an election is no longer believed to be in progress. The limit is
     * generous, because a randomized election timeout can be up to twice the configured value.
     */
    private static final long CAMPAIGN_TIMEOUT = 3 * STALE;

    /**
     * Sampling interval for the commit rate. The reported rate is averaged over a period of between one and two
     * intervals.
     */
    private static final long RATE_INTERVAL = TimeUnit.SECONDS.toNanos(2);

    /** How long a leader may take to address a member whose link has returned. It backs off during an outage. */
    private static final long CONTACT_TIMEOUT = TimeUnit.SECONDS.toNanos(5);

    // WIRE: the context of a MsgVote starts with this if the election was triggered by a MsgTimeoutNow.
    private static final ByteString TRANSFER = ByteString.copyFromUtf8("CampaignTransfer");

    private static final Progress[] NO_FOLLOWERS = {};

    private final long id;
    private final Timeline timeline;

    /**
     * Limits the total number of followers across the groups that share this semaphore. Each element of {@link
     * #followers} holds one permit.
     */
    private final Semaphore followerQuota;

    @GuardedBy("this") private long seenAt;

    @GuardedBy("this") private boolean expired;

    /** The latest {@linkplain Links#epoch epoch} in which the group was observed or viewed. */
    @GuardedBy("this") private int epoch;

    /** Whether a leader or candidate has ever been observed. */
    @GuardedBy("this") private boolean isKnown;

    /** Whether {@link #leader} has sent a message in this epoch. */
    @GuardedBy("this") private boolean isLeaderConfirmed;

    @GuardedBy("this") private @Nullable MemberId leader;

    @GuardedBy("this") private long leaderTerm;

    @GuardedBy("this") private long leaderSeenAt;

    /** The longest recent pause between a leader's messages, which is its heartbeat interval while the group is idle. */
    @GuardedBy("this") private long heartbeatInterval;

    @GuardedBy("this") private boolean steppedDown;

    @GuardedBy("this") private Progress[] followers = NO_FOLLOWERS;

    @GuardedBy("this") private long commit;

    @GuardedBy("this") private long committedAt;

    @GuardedBy("this") private long olderCommit;

    @GuardedBy("this") private long olderCommitAt;

    @GuardedBy("this") private long newerCommit;

    @GuardedBy("this") private long newerCommitAt;

    /** The latest snapshot for each member that has not acknowledged a later entry since. Usually empty. */
    @GuardedBy("this") private List<ObservedSnapshot> snapshots = List.of();

    /** The election in progress, or null. */
    @GuardedBy("this") private @Nullable ObservedElection election;

    /** The last election, if it consisted of pre-votes and failed. A repetition replaces it in the timeline. */
    @GuardedBy("this") private @Nullable ObservedElection failedPreVote;

    @GuardedBy("this") private long candidate;

    @GuardedBy("this") private long campaignedAt;

    /** The highest term in the current election, or 0. */
    @GuardedBy("this") private long electionTerm;

    /**
     * A snapshot of the group's state. If the state is unknown, the commit index is 0, and there are no followers.
     *
     * @param isKnown whether a leader or candidate has ever been observed
     * @param isStale whether the group is known, but no leader has confirmed its state recently
     * @param leader the last known leader, regardless of the state
     * @param hasLeader whether that member is still believed to be the leader; silence alone does not end a term
     */
    record View(
            long id,
            State state,
            boolean isKnown,
            boolean isStale,
            Optional<MemberId> leader,
            boolean hasLeader,
            double silentSeconds,
            long term,
            long commit,
            double commitsPerSecond,
            List<Follower> followers) {}

    ObservedGroup(long id, Timeline timeline, Semaphore followerQuota, long now) {
        this.id = id;
        this.timeline = timeline;
        this.followerQuota = followerQuota;
        this.seenAt = now;
        this.leaderSeenAt = now;
    }

    long id() {
        return id;
    }

    /**
     * Expires the group and releases its followers if the group's last message predates the cutoff. Returns whether the
     * group has expired.
     */
    synchronized boolean expireIfIdleSince(long cutoff) {
        if (seenAt < cutoff) {
            expired = true;
            abandonElection();
            retainFollowers(NO_FOLLOWERS);
        }
        return expired;
    }

    /**
     * Returns whether Raft state can be inferred from a message. Forwarded requests are excluded, because they carry no
     * term.
     */
    static boolean isInformative(Message message) {
        // Ignore values of 2^63 and above, which are negative as Java longs. They never occur in practice.
        return message.getTerm() > 0
                && (message.getCommit() | message.getIndex()) >= 0
                && switch (message.getType()) {
                    case MsgApp, MsgHeartbeat, MsgAppResp, MsgHeartbeatResp, MsgSnap -> true;
                    case MsgVote, MsgPreVote, MsgVoteResp, MsgPreVoteResp -> true;
                    default -> false;
                };
    }

    /** Updates the state from a message accepted by {@link #isInformative}. */
    synchronized void observe(long from, long to, Message message, Links links, long now) {
        discardOutdated(links.epoch(), now);
        seenAt = now;
        switch (message.getType()) {
            case MsgApp, MsgHeartbeat -> fromLeader(from, to, message, links, now);
            case MsgAppResp, MsgHeartbeatResp -> fromFollower(from, to, message, now);
            case MsgSnap -> {
                // WIRE: MicroRaft's followers may send chunks too, but only the leader offers a snapshot.
                if ((isLeader(from) && message.getTerm() == leaderTerm) || Chunks.partOf(message) == Chunks.OFFER) {
                    fromLeader(from, to, message, links, now);
                }
            }
            case MsgVote, MsgPreVote -> fromCandidate(from, message, now);
            case MsgVoteResp -> steppedDown |= message.getTerm() > leaderTerm && isLeader(from);
            default -> {
                // Pre-vote responses do not change the term.
            }
        }
    }

    /** Follows a snapshot of this group until its receiver acknowledges a later entry, or receives another one. */
    synchronized void receiving(ObservedSnapshot snapshot, long now) {
        seenAt = now;
        snapshot.setLeader(leader);
        MemberId member = snapshot.key().to();
        if (!snapshots.contains(snapshot)) {
            snapshots = Stream.concat(
                            Stream.of(snapshot),
                            snapshots.stream().filter(other -> !other.key().to().equals(member)))
                    .limit(MAX_MEMBERS)
                    .toList();
        }
        if (election != null && candidate == member.value() && electionTerm == 0 && snapshot.isCatchingUp(now)) {
            // A member that is this far behind cannot win, and asked for pre-votes only because it had not heard yet.
            abandonElection();
        }
    }

    @GuardedBy("this") private boolean isCatchingUp(long member, long now) {
        return snapshots.stream().anyMatch(each -> each.key().to().value() == member && each.isCatchingUp(now));
    }

    @GuardedBy("this") private void acknowledged(long member, long index) {
        // An iterator would be allocated for every response.
        for (int i = 0; i < snapshots.size(); i++) {
            ObservedSnapshot snapshot = snapshots.get(i);
            if (snapshot.key().to().value() == member && snapshot.acknowledge(index)) {
                snapshots = snapshots.stream()
                        .filter(other -> !other.equals(snapshot))
                        .toList();
                return;
            }
        }
    }

    /** Discards what earlier messages implied, but can no longer be assumed. */
    @GuardedBy("this") private void discardOutdated(int currentEpoch, long now) {
        if (currentEpoch > epoch) {
            epoch = currentEpoch;
            isLeaderConfirmed = false;
            commit = 0;
            retainFollowers(NO_FOLLOWERS);
            abandonElection();
        } else if (now - campaignedAt >= CAMPAIGN_TIMEOUT) {
            abandonElection();
        }
    }

    @GuardedBy("this") private void abandonElection() {
        if (election != null) {
            election.abandon();
            election = null;
        }
    }

    @GuardedBy("this") private boolean isLeader(long member) {
        return leader != null && leader.value() == member;
    }

    @GuardedBy("this") private void fromLeader(long from, long to, Message message, Links links, long now) {
        if (message.getTerm() < leaderTerm || from == to) {
            return;
        }
        if (message.getTerm() > leaderTerm || !isLeader(from)) {
            leaderChanged(new MemberId(from), message.getTerm(), links, now);
        } else {
            measureHeartbeatInterval(now - leaderSeenAt);
            if (now - campaignedAt > STALE || (election != null && electionTerm == 0)) {
                // Pre-votes that the leader has outlasted must not become the start of a later election.
                electionFailed();
                electionTerm = 0;
            }
        }
        leaderSeenAt = now;
        isKnown = true;
        isLeaderConfirmed = true;
        steppedDown = false;
        committed(message.getCommit(), now);
        Progress follower = follower(to);
        if (follower == null) {
            follower = addFollower(to);
        }
        if (follower == null) {
            return;
        }
        follower.addressed(now, links.returnedAt(follower.member()));
        if (message.getType() == MessageType.MsgHeartbeat) {
            follower.heartbeat(message.getCommit());
        }
    }

    @GuardedBy("this") private void measureHeartbeatInterval(long pause) {
        // A pause during which somebody campaigned, or the group was quiesced, was not a regular one.
        if (isLeaderConfirmed && election == null && pause <= STALE) {
            // Decay slowly, so that one stall of the leader is forgotten, but a short burst of entries is not.
            heartbeatInterval = Math.max(pause, heartbeatInterval - pause / 8);
        }
    }

    @GuardedBy("this") private void leaderChanged(MemberId next, long term, Links links, long now) {
        if (election == null && leader != null) {
            beginElection(now);
        }
        if (election != null) {
            election.end(next, term, true);
            if (leader != null && isLeaderConfirmed && election.measure(leaderSeenAt, links.cutAt(leader), now)) {
                links.replaced(leader, next, election.status().leaderlessSeconds());
            }
            timeline.won(election.status(), now);
        }
        election = null;
        failedPreVote = null;
        electionTerm = 0;
        if (leader != null && commit > 0) {
            // The previous leader has every entry that it reported as committed.
            Progress previous = addFollower(leader.value());
            if (previous != null) {
                previous.matched(commit);
            }
        }
        leader = next;
        leaderTerm = term;
        snapshots.forEach(snapshot -> snapshot.setLeader(next));
        retainFollowers(Arrays.stream(followers)
                .filter(follower -> !follower.member().equals(next))
                .toArray(Progress[]::new));
        for (Progress follower : followers) {
            follower.leaderChanged(commit);
        }
    }

    /** Marks the current election as failed. Called when the existing leader has kept its leadership. */
    @GuardedBy("this") private void electionFailed() {
        if (election != null && leader != null) {
            election.end(leader, leaderTerm, false);
            if (electionTerm == 0) {
                if (failedPreVote != null && failedPreVote.isOnlyPreVoteOf(new MemberId(candidate))) {
                    timeline.remove(failedPreVote);
                }
                failedPreVote = election;
            }
            election = null;
            electionTerm = 0;
        }
    }

    @GuardedBy("this") private ObservedElection beginElection(long now) {
        if (!isLeaderConfirmed) {
            // The last message of a leader may not have been observed, so measure the time without a leader from now.
            leaderSeenAt = now;
        }
        election = new ObservedElection(
                id,
                leader,
                isLeaderConfirmed ? Optional.of(RaftStatus.seconds(now - leaderSeenAt)) : Optional.empty(),
                now);
        timeline.add(election);
        isKnown = true;
        campaignedAt = now;
        return election;
    }

    @GuardedBy("this") private void committed(long index, long now) {
        if (index > commit) {
            if (commit == 0) {
                olderCommit = newerCommit = index;
                olderCommitAt = newerCommitAt = now;
            }
            commit = index;
            committedAt = now;
            for (Progress follower : followers) {
                follower.committed(commit, now);
            }
        }
        if (now - newerCommitAt >= RATE_INTERVAL) {
            olderCommit = newerCommit;
            olderCommitAt = newerCommitAt;
            newerCommit = commit;
            newerCommitAt = now;
        }
    }

    @GuardedBy("this") private @Nullable Progress follower(long member) {
        for (Progress follower : followers) {
            if (follower.member().value() == member) {
                return follower;
            }
        }
        return null;
    }

    /**
     * Adds a follower. If the group is full, evicts the follower that has gone longest without a message from the
     * leader. Returns null if the quota is exhausted, or if the group has expired and would never release the permit.
     */
    @GuardedBy("this") private @Nullable Progress addFollower(long member) {
        if (followers.length == MAX_MEMBERS) {
            Arrays.sort(
                    followers, Comparator.comparingLong(Progress::addressedAt).reversed());
        } else if (!expired && followerQuota.tryAcquire()) {
            followers = Arrays.copyOf(followers, followers.length + 1);
        } else {
            return null;
        }
        Progress added = new Progress(new MemberId(member));
        followers[followers.length - 1] = added;
        return added;
    }

    @GuardedBy("this") private void retainFollowers(Progress[] retained) {
        followerQuota.release(followers.length - retained.length);
        followers = retained;
    }

    @GuardedBy("this") private void fromFollower(long from, long to, Message message, long now) {
        if (message.getTerm() < leaderTerm && now - leaderSeenAt > STALE) {
            // Messages from an older term are arriving and the leader of the newer term is silent. Assume that the
            // group was recreated or restored from a backup.
            leader = null;
            isLeaderConfirmed = false;
            leaderTerm = 0;
            commit = 0;
            retainFollowers(NO_FOLLOWERS);
        }
        steppedDown |= message.getTerm() > leaderTerm && isLeader(from);
        if (message.getType() == MessageType.MsgAppResp && !message.getReject()) {
            acknowledged(from, message.getIndex());
        }
        Progress follower = follower(from);
        if (follower == null || message.getTerm() != leaderTerm || !isLeader(to)) {
            return;
        }
        follower.responded();
        if (message.getType() == MessageType.MsgHeartbeatResp) {
            follower.heartbeatConfirmed();
        } else if (!message.getReject() && !Chunks.isRequest(message)) {
            follower.matched(message.getIndex());
        }
        follower.committed(commit, committedAt);
    }

    @GuardedBy("this") private void fromCandidate(long from, Message message, long now) {
        if (message.getTerm() <= leaderTerm
                || (message.getType() == MessageType.MsgPreVote && isCatchingUp(from, now))) {
            return;
        }
        boolean isTransfer = message.getContext().startsWith(TRANSFER);
        if (isTransfer && electionTerm == 0) {
            // Only a leader starts a transfer, so it has outlasted any earlier pre-votes.
            electionFailed();
        }
        ObservedElection current = election == null ? beginElection(now) : election;
        current.voteRequested(
                new MemberId(from), message.getTerm(), message.getType() == MessageType.MsgPreVote, isTransfer);
        candidate = from;
        campaignedAt = now;
        steppedDown |= isLeader(from);
        // WIRE: the term in a pre-vote request is the sender's current term plus one.
        long term = message.getType() == MessageType.MsgPreVote ? message.getTerm() - 1 : message.getTerm();
        if (term > leaderTerm) {
            electionTerm = Math.max(electionTerm, term);
        }
    }

    /** @param self the local member, if any */
    synchronized View view(Links.View links, Optional<MemberId> self, long now) {
        discardOutdated(links.epoch(), now);
        State state = state(links, self, now);
        if (state == State.LEADERLESS
                && self.isPresent()
                && (isCatchingUp(self.get().value(), now) || isAwaitingLeader(self.get(), links, now))) {
            // A leader need not send anything else to a member that is receiving a snapshot.
            state = State.UNKNOWN;
        }
        boolean isStale = isKnown && (state == State.UNKNOWN || !isLeaderConfirmed || now - leaderSeenAt > STALE);
        double silentSeconds = RaftStatus.seconds(Math.max(0, now - leaderSeenAt));
        if (state == State.UNKNOWN) {
            Optional<MemberId> last = Optional.ofNullable(leader);
            return new View(id, state, isKnown, isStale, last, false, silentSeconds, leaderTerm, 0, 0, List.of());
        }
        List<Follower> shown = new ArrayList<>(followers.length);
        for (Progress follower : followers) {
            boolean isCatchingUp = isCatchingUp(follower.member().value(), now);
            boolean isAddressed = isCatchingUp || leaderSeenAt - follower.addressedAt() < STALE;
            boolean isPending = links.isPending(follower.member());
            // No response is due from a member whose link has yet to open.
            long returnedAt = isPending ? now : links.returnedAt().getOrDefault(follower.member(), 0L);
            boolean isExpected =
                    (isPending || links.isReachable(follower.member())) && (isAddressed || now - returnedAt < STALE);
            // In groups other than 0, a replica can be removed without a change in the cluster membership.
            boolean hasLeft = !links.members().contains(follower.member()) || (id != 0 && (!isAddressed || isStale));
            if (follower.isVisible() && !hasLeft) {
                shown.add(follower.status(commit, isExpected, isCatchingUp, returnedAt, now));
            }
        }
        shown.sort(Comparator.comparing(Follower::member));
        double rate = now - committedAt > 2 * RATE_INTERVAL
                ? 0
                : (commit - olderCommit) * 1e9 / Math.max(RATE_INTERVAL, now - olderCommitAt);
        return new View(
                id,
                state,
                isKnown,
                isStale,
                Optional.ofNullable(leader),
                !steppedDown && state != State.LEADERLESS,
                silentSeconds,
                state == State.LED ? leaderTerm : Math.max(leaderTerm, electionTerm),
                commit,
                Math.round(rate * 10) / 10.0,
                shown);
    }

    /** Returns whether the local member has just returned, and campaigns only because no leader has addressed it yet. */
    @GuardedBy("this") private boolean isAwaitingLeader(MemberId self, Links.View links, long now) {
        if (election == null || steppedDown || !election.isOnlyPreVoteOf(self)) {
            return false;
        }
        Predicate<MemberId> isNew = member -> links.isPending(member)
                || (links.isReachable(member) && now - links.returnedAt().getOrDefault(member, 0L) < CONTACT_TIMEOUT);
        if (isLeaderConfirmed && leader != null) {
            return isNew.test(leader);
        }
        // Behind a sidecar, the node can return while the links stay up.
        return links.members().stream()
                .filter(member -> !member.equals(self))
                .anyMatch(member -> isNew.test(member) || (isNew.test(self) && links.isReachable(member)));
    }

    /** Returns how long the leader must have been silent for the current election to show that it is gone. */
    @GuardedBy("this") private long lease(Optional<MemberId> self) {
        if (election == null || electionTerm > 0) {
            return MIN_LEASE;
        }
        // A member that has restarted asks for pre-votes whether or not there is a leader.
        MemberId asking = new MemberId(candidate);
        return election.isOnlyPreVoteOf(asking) && !self.equals(Optional.of(asking))
                ? STALE
                : Math.max(MIN_LEASE, Math.min(STALE, 2 * heartbeatInterval));
    }

    @GuardedBy("this") private State state(Links.View links, Optional<MemberId> self, long now) {
        if (links.isLocalMemberDown()) {
            return State.UNKNOWN;
        }
        boolean isCampaigning = election != null && now - campaignedAt < CAMPAIGN_TIMEOUT;
        if (leader == null || !isLeaderConfirmed) {
            return isCampaigning ? State.LEADERLESS : State.UNKNOWN;
        }
        long silence = now - leaderSeenAt;
        if (isCampaigning && (steppedDown || (silence > lease(self) && campaignedAt > leaderSeenAt))) {
            return State.LEADERLESS;
        }
        if (!links.isReachable(leader)
                && !links.isPending(leader)
                && (silence > MIN_LEASE || links.withoutNode().contains(leader))) {
            // Nobody campaigns. The leader may have left a group that was deleted, or that has moved elsewhere.
            return id == 0 && links.members().contains(leader) ? State.LEADERLESS : State.UNKNOWN;
        }
        return silence > STALE || steppedDown ? State.QUIET : State.LED;
    }
}
