package dev.rafthttp.sidecar.messages;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.events.Coalescer;
import dev.rafthttp.internal.memory.MemoryBudget;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Notifies the node of dropped messages. Drops are coalesced into a small number of size-limited events. Thread-safe.
 */
public final class DropReports {
    /**
     * The coalescing interval, about one Raft tick. It is short because, until the drop is reported, the leader keeps
     * sending entries that the follower cannot append.
     */
    private static final long INTERVAL_MILLIS = 100;

    /** Maximum number of groups per event. This keeps each event below 6 KB. */
    static final int MAX_GROUPS = 256;

    /**
     * Maximum number of pending drop reports per drop reason. The limit scales with the heap size, at one report per 8
     * KiB. Further drops in the same interval are not reported, which is safe because Raft detects lost messages on its
     * own.
     */
    static final int MAX_PENDING = (int) Math.min(1 << 16, MemoryBudget.HEAP_BYTES >> 13);

    private final Coalescer<DropReason, Set<Drop>> drops;
    private final Coalescer.Later later;

    private record Drop(MemberId peer, long group) {}

    public DropReports(NodeEvents events, Coalescer.Later later) {
        this.later = later;
        drops = new Coalescer<>(
                INTERVAL_MILLIS,
                DropReports::merge,
                (reason, count, total, pending) ->
                        groupsByPeer(pending).forEach((peer, groups) -> emit(events, peer, reason, groups)));
    }

    private static Set<Drop> merge(Set<Drop> pending, Set<Drop> added) {
        if (pending.size() < MAX_PENDING) {
            pending.addAll(added);
        }
        return pending;
    }

    private static Map<MemberId, Set<Long>> groupsByPeer(Set<Drop> pending) {
        Map<MemberId, Set<Long>> groups = new HashMap<>();
        pending.forEach(drop ->
                groups.computeIfAbsent(drop.peer, any -> new LinkedHashSet<>()).add(drop.group));
        return groups;
    }

    private static void emit(NodeEvents events, MemberId peer, DropReason reason, Set<Long> groups) {
        if (groups.remove(Envelope.NO_GROUP)) {
            events.unreachable(peer);
        }
        List<Long> all = List.copyOf(groups);
        for (int from = 0; from < all.size(); from += MAX_GROUPS) {
            events.groupsDropped(peer, reason, all.subList(from, Math.min(from + MAX_GROUPS, all.size())));
        }
    }

    /**
     * Notifies a group that one of its messages was dropped. If the message has no group, reports the peer as
     * unreachable instead.
     */
    public void add(MemberId peer, long group, DropReason reason) {
        drops.add(reason, new LinkedHashSet<>(List.of(new Drop(peer, group))), later);
    }
}
