package dev.rafthttp.admin.nemesis;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What the nemesis knows about one Raft group, the one with the lowest ID. It sees each message before the fault rules
 * do, so only a response proves that a message has arrived. Thread-safe.
 */
final class ClusterView {
    /** Bounds the maps, because a message may name any member. */
    private static final int MAX_MEMBERS = 256;

    private long group = -1;
    private long elections;
    private @Nullable Leadership current;

    /** The leaders of the highest term. openraft can have several, of which only the last gets responses. */
    private final Map<MemberId, Leadership> leaders = new HashMap<>();

    private final Map<MemberId, Campaign> campaigns = new HashMap<>();

    /**
     * The state of a leader.
     *
     * @param firstIndex the first entry of its own term that ended a message, or 0
     * @param lastIndex the last entry of its own term that it has sent, or 0
     * @param matched the last entry acknowledged by each member that it has contacted or that has campaigned, in ID order
     * @param responding the members that have responded since {@link #forgetActivity}
     */
    record Leader(
            MemberId id,
            long term,
            long commit,
            long firstIndex,
            long lastIndex,
            Map<MemberId, Long> matched,
            Set<MemberId> responding) {

        boolean isSameAs(Leader other) {
            return id.equals(other.id) && term == other.term;
        }
    }

    /** A member's latest request for votes or pre-votes. */
    record Campaign(MessageType type, long term) {}

    private static final class Leadership {
        final MemberId id;
        final long term;
        final Map<MemberId, Long> matched = new HashMap<>();
        final Set<MemberId> responding = new HashSet<>();
        long commit;
        long firstIndex;
        long lastIndex;

        Leadership(MemberId id, long term) {
            this.id = id;
            this.term = term;
        }
    }

    synchronized void observe(RoutedMessage routed) {
        Message message = routed.message();
        if (routed.from() == 0 || routed.to() == 0 || Long.compareUnsigned(routed.group(), group) > 0) {
            return;
        }
        if (routed.group() != group) {
            group = routed.group();
            current = null;
        }
        MemberId from = new MemberId(routed.from());
        MemberId to = new MemberId(routed.to());
        switch (message.getType()) {
            case MsgApp, MsgHeartbeat -> fromLeader(from, to, message);
            case MsgAppResp, MsgHeartbeatResp -> fromFollower(from, to, message);
            case MsgVote, MsgPreVote -> {
                if (campaigns.size() < MAX_MEMBERS) {
                    campaigns.put(from, new Campaign(message.getType(), message.getTerm()));
                }
                // A leader must reach a member that campaigns, even if it has never tried.
                if (current != null && !current.id.equals(from) && current.matched.size() < MAX_MEMBERS) {
                    current.matched.putIfAbsent(from, 0L);
                }
            }
            default -> {}
        }
    }

    private void fromLeader(MemberId from, MemberId to, Message message) {
        long term = message.getTerm();
        if (current == null || term > current.term) {
            elections++;
            current = new Leadership(from, term);
            leaders.clear();
            leaders.put(from, current);
        }
        if (term < current.term || leaders.size() >= MAX_MEMBERS) {
            return;
        }
        Leadership leader = leaders.computeIfAbsent(from, id -> new Leadership(id, term));
        leader.commit = Math.max(leader.commit, message.getCommit());
        if (leader.matched.size() < MAX_MEMBERS) {
            leader.matched.putIfAbsent(to, 0L);
        }
        int entries = message.getEntriesCount();
        if (entries > 0 && message.getEntries(entries - 1).getTerm() == term) {
            leader.lastIndex =
                    Math.max(leader.lastIndex, message.getEntries(entries - 1).getIndex());
            leader.firstIndex = leader.firstIndex == 0 ? leader.lastIndex : leader.firstIndex;
        }
    }

    private void fromFollower(MemberId from, MemberId to, Message message) {
        Leadership leader = leaders.get(to);
        if (leader == null || leader.term != message.getTerm() || message.getReject()) {
            return;
        }
        long index = message.getType() == MessageType.MsgAppResp ? message.getIndex() : 0;
        if (leader.matched.computeIfPresent(from, (id, known) -> Math.max(known, index)) != null) {
            leader.responding.add(from);
            current = leader;
        }
    }

    /** Returns the leader of the highest term that has had one. It may have stepped down since. */
    synchronized Optional<Leader> leader() {
        return Optional.ofNullable(current)
                .map(leader -> new Leader(
                        leader.id,
                        leader.term,
                        leader.commit,
                        leader.firstIndex,
                        leader.lastIndex,
                        new TreeMap<>(leader.matched),
                        Set.copyOf(leader.responding)));
    }

    /** Returns the latest campaign since {@link #forgetActivity} of each of these members that has had one. */
    synchronized List<Campaign> campaignsOf(List<MemberId> members) {
        return members.stream()
                .filter(campaigns::containsKey)
                .map(campaigns::get)
                .toList();
    }

    /** Returns the number of terms that have had a leader. */
    synchronized long elections() {
        return elections;
    }

    /** Forgets who has responded and campaigned, so that later queries show only what happens from now on. */
    synchronized void forgetActivity() {
        leaders.values().forEach(leader -> leader.responding.clear());
        campaigns.clear();
    }
}
