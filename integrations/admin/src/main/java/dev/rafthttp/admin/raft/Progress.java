package dev.rafthttp.admin.raft;

import dev.rafthttp.MemberId;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * A follower's replication progress, inferred from messages and modeled on etcd's {@code tracker.Progress}. Guarded by
 * the group's lock.
 */
final class Progress {

    /**
     * How long a follower may take to respond before it is considered unresponsive. This is twice a typical election
     * timeout, to tolerate a single slow fsync.
     */
    private static final long RESPONSE_TIMEOUT = TimeUnit.SECONDS.toNanos(2);

    /**
     * Number of commit index samples used to estimate the lag. With eight samples, the lag of a stalled follower is
     * underestimated by no more than about 25%.
     */
    private static final int MARKS = 8;

    private static final long MARK_INTERVAL = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long NONE = -1;
    private static final long[] NO_MARKS = {};

    private final MemberId member;
    private long match = NONE;
    private long heartbeatCommit;
    private long addressedAt = NONE;
    private long awaitingResponseSince = NONE;

    // The sampled commit indexes that the follower has not yet reached, oldest first. {@code markTimes} holds the time
    // of each sample.
    private long[] markIndexes = NO_MARKS;
    private long[] markTimes = NO_MARKS;
    private int marks;

    Progress(MemberId member) {
        this.member = member;
    }

    MemberId member() {
        return member;
    }

    long addressedAt() {
        return addressedAt;
    }

    /** Returns whether the current leader's messages to this follower pass through this process. */
    boolean isVisible() {
        return addressedAt != NONE;
    }

    /**
     * Records a message from the leader to this follower.
     *
     * @param returnedAt when the follower's link last returned. Earlier messages were lost, so no response is due
     */
    void addressed(long now, long returnedAt) {
        addressedAt = now;
        if (awaitingResponseSince < returnedAt) {
            awaitingResponseSince = now;
        }
    }

    void heartbeat(long commit) {
        heartbeatCommit = commit;
    }

    void responded() {
        awaitingResponseSince = NONE;
    }

    /**
     * Records a MsgHeartbeatResp. WIRE: the leader caps a heartbeat's commit index at the follower's match index, so
     * heartbeats reveal the match index of an idle group. MicroRaft does not cap the commit index, but its followers
     * respond to heartbeats with MsgAppResp instead.
     */
    void heartbeatConfirmed() {
        matched(heartbeatCommit);
    }

    void matched(long index) {
        match = Math.max(match, index);
        while (marks > 0 && markIndexes[0] <= match) {
            removeMark(0);
        }
    }

    /** Resets the progress for a new leader, which may overwrite uncommitted entries. */
    void leaderChanged(long commit) {
        match = Math.min(match, commit);
        heartbeatCommit = 0;
        addressedAt = NONE;
        awaitingResponseSince = NONE;
    }

    /** Records that the group's commit index reached {@code commit} at time {@code since}. */
    void committed(long commit, long since) {
        if (match == NONE || commit <= match || (marks > 0 && since - markTimes[marks - 1] < MARK_INTERVAL)) {
            return;
        }
        if (markIndexes.length == 0) {
            markIndexes = new long[MARKS];
            markTimes = new long[MARKS];
        }
        if (marks == MARKS) {
            removeMark(densestMark());
        }
        markIndexes[marks] = commit;
        markTimes[marks++] = since;
    }

    /** Returns the index of the sample whose neighbors are closest in time, excluding the first and last samples. */
    private int densestMark() {
        int densest = 1;
        for (int i = 2; i < marks - 1; i++) {
            if (markTimes[i + 1] - markTimes[i - 1] < markTimes[densest + 1] - markTimes[densest - 1]) {
                densest = i;
            }
        }
        return densest;
    }

    private void removeMark(int at) {
        marks--;
        System.arraycopy(markIndexes, at + 1, markIndexes, at, marks - at);
        System.arraycopy(markTimes, at + 1, markTimes, at, marks - at);
    }

    /** @param isCatchingUp whether the follower is accepting snapshot data, which counts as a response */
    RaftStatus.Follower status(long commit, boolean isReachable, boolean isCatchingUp, long returnedAt, long now) {
        boolean responding = isReachable
                && (isCatchingUp
                        || awaitingResponseSince < returnedAt
                        || now - awaitingResponseSince < RESPONSE_TIMEOUT);
        if (match == NONE) {
            return new RaftStatus.Follower(member, responding, Optional.empty(), Optional.empty(), Optional.empty());
        }
        return new RaftStatus.Follower(
                member,
                responding,
                Optional.of(match),
                Optional.of(Math.max(0, commit - match)),
                Optional.of(marks == 0 ? 0 : RaftStatus.seconds(Math.max(0, now - markTimes[0]))));
    }
}
