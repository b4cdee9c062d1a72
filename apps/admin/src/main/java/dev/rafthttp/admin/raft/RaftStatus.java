package dev.rafthttp.admin.raft;

import com.google.gson.annotations.SerializedName;
import dev.rafthttp.MemberId;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * The object {@code raft} of {@code GET /v1/status}. What the messages do not show is empty. The components up to
 * {@code followers} are about group 0. docs/reference/raft-status.md defines each field.
 *
 * @param lastLeader the leader before, while there is none
 * @param silentSeconds since the last message of a leader, unless the state is {@code led}
 * @param elections of all groups, the newest first
 * @param outages the newest first
 * @param groups empty while no group other than 0 is known
 */
public record RaftStatus(
        State state,
        Optional<MemberId> leader,
        Optional<MemberId> lastLeader,
        Optional<Double> silentSeconds,
        Optional<Long> term,
        Optional<Long> commit,
        Optional<Double> commitsPerSecond,
        Optional<Quorum> quorum,
        List<Follower> followers,
        List<MemberId> unreachable,
        List<Election> elections,
        List<Outage> outages,
        Optional<Groups> groups) {

    /** What is known of a group's leader. */
    public enum State {
        /** No message has shown anything. */
        @SerializedName("unknown")
        UNKNOWN,
        /** A leader sends messages. */
        @SerializedName("led")
        LED,
        /** No leader sends messages, but nothing shows that one is missing. Some libraries let idle groups sleep. */
        @SerializedName("quiet")
        QUIET,
        /** The leader has stepped down, or it is silent while it is unreachable or others campaign. */
        @SerializedName("leaderless")
        LEADERLESS;

        String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * How many voters take part.
     *
     * @param connected those that are reachable, and are not known to leave the leader without a response
     * @param tolerates how many more of them may fail; negative if so many are missing
     * @param assumed whether it is only assumed that no member is a learner
     */
    public record Quorum(int voters, int needed, int connected, int tolerates, boolean assumed) {}

    /**
     * How far a follower is.
     *
     * @param lagEntries how many committed entries it has not confirmed
     * @param lagSeconds since the first of these was committed
     */
    public record Follower(
            MemberId member,
            boolean responding,
            Optional<Long> match,
            Optional<Long> lagEntries,
            Optional<Double> lagSeconds) {}

    /**
     * The way from one leader to the next.
     *
     * @param outcome {@code open}, {@code won}, or {@code failed} if the previous leader has kept its term
     * @param initiator the first candidate; empty if no request for a vote passed here
     * @param transfer whether the leader had asked the initiator to take over
     * @param silentSeconds how long the previous leader had been silent at the start
     * @param winner the leader afterwards; empty while the election is open
     * @param campaigns in how many terms a member has asked for votes
     */
    public record Election(
            String group,
            Instant started,
            Optional<Instant> ended,
            String outcome,
            Optional<MemberId> initiator,
            boolean transfer,
            Optional<MemberId> previousLeader,
            Optional<Double> silentSeconds,
            Optional<MemberId> winner,
            long term,
            long campaigns) {}

    /**
     * A time in which a member was unreachable.
     *
     * @param from the members that could not reach it
     * @param interruptions how often it was lost in quick succession
     */
    public record Outage(
            MemberId member,
            List<MemberId> from,
            Instant started,
            Optional<Instant> ended,
            int interruptions,
            Optional<String> reason) {}

    /**
     * A summary of all groups.
     *
     * @param count how many groups have had a message in the last five minutes, not counting group 0
     * @param untrackedMessages messages that were ignored, because there were too many groups
     * @param leaders how many groups each member leads
     * @param withoutLeader the groups that have been without one for longest
     * @param mostLag the followers that have lagged for longest
     */
    public record Groups(
            int count,
            Map<State, Integer> states,
            long untrackedMessages,
            Map<MemberId, Integer> leaders,
            List<Leaderless> withoutLeader,
            List<Lag> mostLag) {}

    /** A group without a leader. */
    public record Leaderless(String group, Optional<MemberId> lastLeader, double silentSeconds) {}

    /** A follower that lags in a group. */
    public record Lag(String group, MemberId member, long lagEntries, double lagSeconds) {}

    /** Nanoseconds as seconds, to the millisecond. */
    static double seconds(long nanos) {
        return Math.round(nanos / 1e6) / 1e3;
    }
}
