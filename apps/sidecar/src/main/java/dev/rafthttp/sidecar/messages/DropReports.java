package dev.rafthttp.sidecar.messages;

import dev.rafthttp.DropReason;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.events.Coalescer;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Reports the drops of groups to the node in few events of limited size. Thread-safe. */
public final class DroppedGroups {
    /** A tick of most Raft libraries. Until it learns of a drop, a leader goes on sending entries after the gap. */
    private static final long INTERVAL_MILLIS = 100;

    /** Keeps an event below 6 KB, and all that are kept below 6 MB. */
    static final int MAX_GROUPS = 256;

    private final Coalescer<Cause, Set<Long>> drops;
    private final Coalescer.Later later;

    private record Cause(MemberId peer, DropReason reason) {}

    public DroppedGroups(NodeEvents events, Coalescer.Later later) {
        this.later = later;
        drops = new Coalescer<>(INTERVAL_MILLIS, DroppedGroups::addAll, (cause, count, total, groups) -> {
            List<Long> all = List.copyOf(groups);
            for (int from = 0; from < all.size(); from += MAX_GROUPS) {
                events.groupsDropped(
                        cause.peer, cause.reason, all.subList(from, Math.min(from + MAX_GROUPS, all.size())));
            }
        });
    }

    private static Set<Long> addAll(Set<Long> groups, Set<Long> more) {
        groups.addAll(more);
        return groups;
    }

    /** Messages of a group to a peer were dropped. */
    public void add(MemberId peer, long group, DropReason reason) {
        drops.add(new Cause(peer, reason), new LinkedHashSet<>(List.of(group)), later);
    }
}
