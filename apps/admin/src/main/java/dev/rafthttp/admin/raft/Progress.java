package dev.rafthttp.admin.raft;

import dev.rafthttp.MemberId;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** What the messages show of one follower; after etcd's {@code tracker.Progress}. Guarded by the lock of its group. */
final class Progress {

    /** Twice the usual election timeout, so that one slow sync of a disk does not count. */
    private static final long RESPONSE_TIMEOUT = TimeUnit.SECONDS.toNanos(2);

    /** With so many marks, the lag of a follower that stays behind is too low by about a quarter at most. */
    private static final int MARKS = 8;

    private static final long MARK_INTERVAL = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long NONE = -1;
    private static final long[] NO_MARKS = {};

    private final MemberId member;
    private long match = NONE;
    private long heartbeatCommit;
    private long addressedAt = NONE;
    private long awaitingResponseSince = NONE;

    // When the commit index reached some of the indexes above the match index, the oldest first.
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

    /** Whether messages of the present leader to it pass here. Otherwise nothing more is learned of it. */
    boolean isVisible() {
        return addressedAt != NONE;
    }

    /** The leader has sent it a message. */
    void addressed(long now) {
        addressedAt = now;
        if (awaitingResponseSince == NONE) {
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
     * It has sent MsgHeartbeatResp. WIRE: a heartbeat's commit is at most the follower's match index, which an idle group shows
     * in no other way. That does not hold for MicroRaft, whose followers respond with MsgAppResp.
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

    /** There is a new leader, which may replace all entries that are not committed. */
    void leaderChanged(long commit) {
        match = Math.min(match, commit);
        heartbeatCommit = 0;
        addressedAt = NONE;
        awaitingResponseSince = NONE;
    }

    /** The group's commit index has had this value since that time. */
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

    /** The inner mark whose neighbors are closest together. */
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

    RaftStatus.Follower status(long commit, boolean isReachable, long now) {
        boolean responding =
                isReachable && (awaitingResponseSince == NONE || now - awaitingResponseSince < RESPONSE_TIMEOUT);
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
