package dev.rafthttp.admin.raft;

import com.google.gson.annotations.SerializedName;
import dev.rafthttp.MemberId;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * The {@code raft} object in {@code GET /v1/status}. Values that cannot be inferred are empty. The components up to
 * {@code followers} describe group 0. See docs/sidecar-api.yaml for the field definitions.
 *
 * @param time when the status was computed
 * @param stale true if no leader has confirmed the state of group 0 recently; otherwise absent. The leader, term,
 *     commit index and followers are then the last known ones, and the quorum is an upper bound
 * @param uninterpreted the number of messages observed, if none of them revealed any Raft state
 * @param lastLeader the previous leader, while there is no current leader
 * @param silentSeconds the time since the last leader message, unless the state is {@code led}
 * @param connecting the members whose first dial has neither succeeded nor failed, if there are any
 * @param withoutNode the members whose local sidecar has no node
 * @param unknownTo the members that reject the local member because they do not know it, if there are any
 * @param notAdded true if there is such a member, and no other has accepted the local member; otherwise absent
 * @param elections the elections in all groups, newest first
 * @param outages the member outages, newest first
 * @param snapshots the snapshots in progress, and then the latest that have ended
 * @param groups the group summary, or empty if only group 0 is known
 */
public record RaftStatus(
        Instant time,
        State state,
        Optional<Boolean> stale,
        Optional<Long> uninterpreted,
        Optional<MemberId> leader,
        Optional<MemberId> lastLeader,
        Optional<Double> silentSeconds,
        Optional<Long> term,
        Optional<Long> commit,
        Optional<Double> commitsPerSecond,
        Optional<Quorum> quorum,
        List<Follower> followers,
        List<MemberId> unreachable,
        Optional<List<MemberId>> connecting,
        List<MemberId> withoutNode,
        Optional<List<MemberId>> unknownTo,
        Optional<Boolean> notAdded,
        List<Election> elections,
        List<Outage> outages,
        List<Snapshot> snapshots,
        Optional<Groups> groups) {

    /** The leadership state of a group. */
    public enum State {
        /** No relevant message has been observed, or none since an event that invalidates the earlier ones. */
        @SerializedName("unknown")
        UNKNOWN,
        /** A leader is sending messages. */
        @SerializedName("led")
        LED,
        /** The leader is silent, but there is no sign of failure. Some libraries quiesce idle groups. */
        @SerializedName("quiet")
        QUIET,
        /**
         * The leader has stepped down, or it has stopped sending messages and is either unreachable or being challenged
         * by a candidate. Another member's pre-vote alone is no such challenge.
         */
        @SerializedName("leaderless")
        LEADERLESS;

        String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * Voter availability.
     *
     * @param connected the number of voters that are reachable and not known to be unresponsive
     * @param tolerates the number of additional failures tolerated; negative if the quorum is lost
     * @param assumed whether the voters are unknown and every member is assumed to be one
     */
    public record Quorum(int voters, int needed, int connected, int tolerates, boolean assumed) {}

    /**
     * A follower's replication progress.
     *
     * @param lagEntries the number of committed entries that the follower has not acknowledged
     * @param lagSeconds the time since the oldest of those entries was committed
     */
    public record Follower(
            MemberId member,
            boolean responding,
            Optional<Long> match,
            Optional<Long> lagEntries,
            Optional<Double> lagSeconds) {}

    /**
     * An election, covering all campaigns until the group has a leader again.
     *
     * @param started the time of the first campaign, or empty if only the result was observed
     * @param outcome {@code open}, {@code won}, {@code failed} if the previous leader kept its term, or {@code unknown}
     *     if the messages stopped before there was a result
     * @param initiator the first candidate, or empty if no vote request was observed
     * @param transfer whether the election is a leadership transfer
     * @param silentSeconds how long the previous leader had been silent when the election began
     * @param leaderlessSeconds how long the group had no leader, if the election was won and that is known
     * @param winner the resulting leader, or empty while the election is open
     * @param campaigns the number of terms in which votes were requested
     */
    public record Election(
            String group,
            Optional<Instant> started,
            Optional<Instant> ended,
            String outcome,
            Optional<MemberId> initiator,
            boolean transfer,
            Optional<MemberId> previousLeader,
            Optional<Double> silentSeconds,
            Optional<Double> leaderlessSeconds,
            Optional<MemberId> winner,
            long term,
            long campaigns) {}

    /**
     * A period during which a member was unreachable.
     *
     * @param from the members that could not reach this member, or none if it is local and had no node
     * @param removed true if the outage ended because the member was removed; otherwise absent
     * @param interruptions the number of closely spaced failures merged into this outage
     * @param reason the first cause
     * @param laterReason the latest other cause that has lasted
     * @param cause {@code node}, {@code process} or {@code network}, if known: the part that is down, or once the
     *     outage has ended, the part that failed first
     * @param takeover who has replaced the member as leader, if anybody has
     * @param explanation the cause and the takeover in words, which continue "The member is unreachable: "
     */
    public record Outage(
            MemberId member,
            List<MemberId> from,
            Instant started,
            Optional<Instant> ended,
            Optional<Boolean> removed,
            int interruptions,
            Optional<String> reason,
            Optional<String> laterReason,
            Optional<String> cause,
            Optional<Takeover> takeover,
            Optional<String> explanation) {}

    /**
     * The result of one or more elections.
     *
     * @param leaders the number of elections that each member has won
     * @param leaderlessSeconds the longest time for which one of the groups had no leader, if known
     */
    public record Takeover(Map<MemberId, Integer> leaders, Optional<Double> leaderlessSeconds) {}

    /**
     * All transfers of one group, term and index to one member. See docs/sidecar-api.yaml for the states.
     *
     * @param side {@code sending} or {@code receiving}: the end that the state and the counts describe
     * @param catchingUp whether data is arriving, and the member has not yet acknowledged a later entry
     * @param ended when data last moved, or the last transfer failed; empty while the snapshot is in progress
     * @param transfers the number of uploads and messages that were delivered
     * @param error the cause of the last failure
     * @param lastError the cause of the last retry
     */
    public record Snapshot(
            MemberId to,
            List<MemberId> from,
            Optional<String> group,
            String term,
            String index,
            String side,
            String state,
            boolean catchingUp,
            Instant started,
            Optional<Instant> ended,
            long bytes,
            Optional<Long> totalBytes,
            long bytesPerSecond,
            Optional<Double> remainingSeconds,
            long transfers,
            long failures,
            Optional<String> error,
            Map<String, Integer> retries,
            Optional<String> lastError) {}

    /**
     * A summary of all groups.
     *
     * @param count the number of groups active in the last five minutes, excluding group 0
     * @param untrackedMessages the number of messages ignored because the group limit was reached
     * @param leaders the number of groups led by each member
     * @param withoutLeader the groups that have been leaderless longest
     * @param mostLag the followers with the highest lag
     */
    public record Groups(
            int count,
            Map<State, Integer> states,
            long untrackedMessages,
            Map<MemberId, Integer> leaders,
            List<Leaderless> withoutLeader,
            List<Lag> mostLag) {}

    /** An element of {@code GET /v1/groups}. The components mean what they do for group 0. */
    public record Group(String group, State state, Optional<MemberId> leader, Optional<MemberId> lastLeader) {}

    /** A group without a leader. */
    public record Leaderless(String group, Optional<MemberId> lastLeader, double silentSeconds) {}

    /** A lagging follower in a group. */
    public record Lag(String group, MemberId member, long lagEntries, double lagSeconds) {}

    /** Returns whether a member is receiving a snapshot of a group, whose ID is in decimal. */
    public boolean isCatchingUp(MemberId member, String group) {
        return snapshots.stream()
                .anyMatch(each -> each.catchingUp()
                        && each.to().equals(member)
                        && each.group().orElse("0").equals(group));
    }

    /** Converts nanoseconds to seconds, rounded to the millisecond. */
    static double seconds(long nanos) {
        return Math.round(nanos / 1e6) / 1e3;
    }
}
