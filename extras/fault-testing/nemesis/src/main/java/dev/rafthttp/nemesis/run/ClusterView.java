package dev.rafthttp.nemesis.run;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.nemesis.trace.Leaders;
import dev.rafthttp.nemesis.trace.Leaders.Leadership;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.safety.SafetyChecker;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * What the messages reveal about one Raft group, the one with the lowest ID. A message may be dropped after it is seen,
 * so only a response proves that one has arrived. Thread-safe.
 */
final class ClusterView {
    /** Bounds the maps, because a message may name any member. */
    private static final int MAX_MEMBERS = 256;

    /** Several rounds of an election among many members. */
    private static final int MAX_CAPTURED = 64;

    private final RunClock clock;

    @GuardedBy("this") private long group = -1;

    @GuardedBy("this") private long elections;

    @GuardedBy("this") private long commits;

    @GuardedBy("this") private long highestCommit;

    @GuardedBy("this") private long misnumberedAppends;

    /** Its times are those of the clock. */
    @GuardedBy("this") private Leaders leaders = new Leaders(1);

    /** The progress of each leader of the highest term. */
    @GuardedBy("this") private final Map<MemberId, Replication> replications = new HashMap<>();

    @GuardedBy("this") private final Map<MemberId, Campaign> campaigns = new HashMap<>();

    @GuardedBy("this") private final Map<MemberId, Long> lastSeenNanos = new TreeMap<>();

    @GuardedBy("this") private final Set<MemberId> voters = new HashSet<>();

    @GuardedBy("this") private final Deque<RoutedMessage> captured = new ArrayDeque<>();

    @GuardedBy("this") private Predicate<RoutedMessage> isCaptured = any -> false;

    /**
     * The state of a leader. Only entries that the safety checker can read count.
     *
     * @param election numbers the terms that have had a leader, also across resets
     * @param firstIndex the first entry of its own term that it has sent, or 0
     * @param lastIndex the last entry of its own term that it has sent, or 0
     * @param hasSentUnreadable whether it has sent other entries since {@link #forgetActivity}
     * @param silence the time since its last append or heartbeat
     * @param matched the last entry that each member has acknowledged
     * @param following the members that have accepted a message since {@link #forgetActivity}
     * @param rejecting the members that have rejected one or responded in another term since then, with that term
     */
    record Leader(
            MemberId id,
            long term,
            long election,
            long commit,
            long firstIndex,
            long lastIndex,
            boolean hasSentUnreadable,
            Duration silence,
            Map<MemberId, Long> matched,
            Set<MemberId> following,
            Map<MemberId, Long> rejecting) {

        boolean isSameAs(Leader other) {
            return id.equals(other.id) && election == other.election;
        }

        /** Returns whether a member has acknowledged an entry, or has committed it as this leader. */
        boolean has(MemberId member, long index) {
            return (member.equals(id) ? commit : matched.getOrDefault(member, 0L)) >= index;
        }

        /** Returns the last entry that it has committed, or that any member has acknowledged. */
        long lastReplicated() {
            return matched.values().stream().reduce(commit, Math::max);
        }

        /** Returns whether it has committed an entry of its own term. */
        boolean hasCommitted() {
            return firstIndex > 0 && commit >= firstIndex;
        }
    }

    /** A member's latest request for votes or pre-votes. */
    record Campaign(MessageType type, long term) {}

    private static final class Replication {
        final Map<MemberId, Long> matched = new HashMap<>();
        final Set<MemberId> following = new HashSet<>();
        final Map<MemberId, Long> rejecting = new HashMap<>();
        long commit;
        long firstIndex;
        long lastIndex;
        boolean hasSentUnreadable;
    }

    ClusterView(RunClock clock) {
        this.clock = clock;
    }

    synchronized void observe(RoutedMessage routed) {
        Message message = routed.message();
        if (routed.from() == 0 || routed.to() == 0 || Long.compareUnsigned(routed.group(), group) > 0) {
            return;
        }
        if (message.getTerm() <= 0 && (routed.group() != group || message.getType() != MessageType.MsgAppResp)) {
            // Adapters send such messages for their own purposes. Only a response matters, for a diagnosis.
            return;
        }
        if (routed.group() != group) {
            reset();
            group = routed.group();
        }
        if (message.getTerm() > 0 && !SafetyChecker.isUnchecked(message) && isCaptured.test(routed)) {
            captured.add(routed);
            if (captured.size() > MAX_CAPTURED) {
                captured.remove();
            }
        }
        MemberId from = new MemberId(routed.from());
        MemberId to = new MemberId(routed.to());
        switch (message.getType()) {
            case MsgApp, MsgHeartbeat, MsgTimeoutNow -> fromLeader(from, to, message);
            case MsgAppResp, MsgHeartbeatResp -> fromFollower(from, to, message);
            case MsgVote, MsgPreVote -> {
                // A leader must reach a member that campaigns, even if it has never tried.
                if (markSeen(from) && markSeen(to)) {
                    campaigns.put(from, new Campaign(message.getType(), message.getTerm()));
                    voters.add(from);
                }
            }
            case MsgVoteResp, MsgPreVoteResp -> {
                if (!message.getReject() && markSeen(from)) {
                    voters.add(from);
                }
            }
            default -> {}
        }
    }

    /** Returns false if there are too many members. */
    @GuardedBy("this") private boolean markSeen(MemberId member) {
        if (lastSeenNanos.size() >= MAX_MEMBERS && !lastSeenNanos.containsKey(member)) {
            return false;
        }
        lastSeenNanos.put(member, clock.nanoTime());
        return true;
    }

    @GuardedBy("this") private void fromLeader(MemberId from, MemberId to, Message message) {
        long term = message.getTerm();
        if (!Leaders.isFromLeader(message) || !markSeen(from) || !markSeen(to)) {
            return;
        }
        if (leaders.led(from.value(), term, clock.nanoTime())) {
            elections++;
            replications.clear();
        }
        if (term < leaders.current().orElseThrow().term()) {
            return;
        }
        Replication leader = replications.computeIfAbsent(from, any -> new Replication());
        leader.commit = Math.max(leader.commit, message.getCommit());
        // The first commit index after a reset may include entries that have been counted.
        commits += highestCommit == 0 ? 0 : Math.max(0, leader.commit - highestCommit);
        highestCommit = Math.max(highestCommit, leader.commit);
        List<Entry> readable =
                message.getType() == MessageType.MsgApp ? SafetyChecker.readableEntries(message) : List.of();
        leader.hasSentUnreadable |= readable.size() < message.getEntriesCount();
        if (message.getType() == MessageType.MsgApp
                && readable.size()
                        < message.getEntriesList().stream()
                                .filter(entry -> entry.getIndex() != 0)
                                .count()) {
            misnumberedAppends++;
        }
        for (Entry entry : readable) {
            if (entry.getTerm() == term) {
                leader.firstIndex =
                        leader.firstIndex == 0 ? entry.getIndex() : Math.min(leader.firstIndex, entry.getIndex());
                leader.lastIndex = Math.max(leader.lastIndex, entry.getIndex());
            }
        }
    }

    @GuardedBy("this") private void fromFollower(MemberId from, MemberId to, Message message) {
        Leadership leadership = leaders.inHighestTerm(to.value()).orElse(null);
        Replication leader = replications.get(to);
        if (leadership == null || leader == null || !markSeen(from)) {
            return;
        }
        if (message.getReject() || message.getTerm() != leadership.term()) {
            leader.rejecting.merge(from, message.getTerm(), Math::max);
            return;
        }
        // Some followers acknowledge entries only in their responses to heartbeats.
        if (message.getType() == MessageType.MsgAppResp || message.getIndex() > leader.matched.getOrDefault(from, 0L)) {
            leader.matched.merge(from, message.getIndex(), Math::max);
            leader.rejecting.remove(from);
        }
        leader.following.add(from);
        leaders.followed(leadership);
    }

    /** Returns the leader of the highest term that has had one. It may have stepped down since. */
    synchronized Optional<Leader> leader() {
        Leadership current = leaders.current().orElse(null);
        if (current == null) {
            return Optional.empty();
        }
        MemberId id = new MemberId(current.member());
        Replication leader = Objects.requireNonNull(replications.get(id));
        return Optional.of(new Leader(
                id,
                current.term(),
                elections,
                leader.commit,
                leader.firstIndex,
                leader.lastIndex,
                leader.hasSentUnreadable,
                Duration.ofNanos(clock.nanoTime() - current.last()),
                Map.copyOf(leader.matched),
                Set.copyOf(leader.following),
                Map.copyOf(leader.rejecting)));
    }

    /** Returns, in ID order, how long ago each member last sent or was sent a request or a response. */
    synchronized Map<MemberId, Duration> lastSeen() {
        Map<MemberId, Duration> ages = new TreeMap<>();
        lastSeenNanos.forEach((member, nanos) -> ages.put(member, Duration.ofNanos(clock.nanoTime() - nanos)));
        return ages;
    }

    /** Returns the latest campaign since {@link #forgetActivity} of each of these members that has had one. */
    @SuppressWarnings("GuardedBy") // The stream runs with the lock held.
    synchronized List<Campaign> campaignsOf(List<MemberId> members) {
        return members.stream()
                .filter(campaigns::containsKey)
                .map(campaigns::get)
                .toList();
    }

    /** Returns whether a member has campaigned or granted a vote. */
    synchronized boolean hasVoted(MemberId member) {
        return voters.contains(member);
    }

    /** Discards the collected messages, and collects those that satisfy a condition from now on. */
    synchronized void capture(Predicate<RoutedMessage> condition) {
        isCaptured = condition;
        captured.clear();
    }

    synchronized List<RoutedMessage> captured() {
        return List.copyOf(captured);
    }

    /** Returns whether any member has campaigned or led since the last reset. */
    synchronized boolean hasSeenRaft() {
        return !lastSeenNanos.isEmpty();
    }

    /** Returns the number of terms that have had a leader. */
    synchronized long elections() {
        return elections;
    }

    /** Returns the number of entries that leaders have announced as committed. */
    synchronized long commits() {
        return commits;
    }

    /** Returns the number of appends with an entry that has an index, but that the checker cannot read. */
    synchronized long misnumberedAppends() {
        return misnumberedAppends;
    }

    /** Forgets who has responded and campaigned, so that later queries show only what happens from now on. */
    synchronized void forgetActivity() {
        for (Replication leader : replications.values()) {
            leader.following.clear();
            leader.rejecting.clear();
            leader.hasSentUnreadable = false;
        }
        campaigns.clear();
    }

    /** Forgets everything but the counts, because the members may start over with lower terms and shorter logs. */
    synchronized void reset() {
        group = -1;
        leaders = new Leaders(1);
        highestCommit = 0;
        replications.clear();
        campaigns.clear();
        lastSeenNanos.clear();
        voters.clear();
    }
}
