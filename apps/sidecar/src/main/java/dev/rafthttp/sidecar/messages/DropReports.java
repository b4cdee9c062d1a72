package dev.rafthttp.sidecar.messages;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.events.Coalescer;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Notifies the node's Raft of dropped messages. Drops are coalesced into a small number of size-limited events.
 * Thread-safe.
 */
public final class DropReports {
    /**
     * The coalescing interval, about one Raft tick. It is short because, until the drop is reported, the leader keeps
     * sending entries that the follower cannot append.
     */
    private static final long INTERVAL_MILLIS = 100;

    /** Maximum number of groups per event. This keeps each event below 6 KB, and all retained events below 6 MB. */
    static final int MAX_GROUPS = 256;

    private final Coalescer<DropReason, Map<MemberId, Set<Long>>> drops;
    private final Coalescer.Later later;

    public DropReports(NodeEvents events, Coalescer.Later later) {
        this.later = later;
        drops = new Coalescer<>(
                INTERVAL_MILLIS,
                DropReports::merge,
                (reason, count, total, byPeer) -> byPeer.forEach((peer, groups) -> emit(events, peer, reason, groups)));
    }

    private static Map<MemberId, Set<Long>> merge(Map<MemberId, Set<Long>> all, Map<MemberId, Set<Long>> more) {
        more.forEach((peer, groups) ->
                all.computeIfAbsent(peer, any -> new LinkedHashSet<>()).addAll(groups));
        return all;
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
        Map<MemberId, Set<Long>> drop = new HashMap<>();
        drop.put(peer, new LinkedHashSet<>(List.of(group)));
        drops.add(reason, drop, later);
    }
}
