package dev.rafthttp.sidecar.messages;

import dev.rafthttp.DropReason;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.events.Repeated;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Combines the drops of groups into few events. The first drop for a peer and reason is told at once. The groups of further ones are
 * collected for an interval, or until an event is full. Any thread. Guarded by its own lock.
 */
public final class DroppedGroups {
    /** A tick of most Raft libraries. Until it is told, a leader goes on sending entries after the gap. */
    private static final long INTERVAL_MILLIS = 100;

    /** Keeps an event below 6 KB, and all that are kept below 6 MB. */
    static final int MAX_GROUPS = 256;

    private final NodeEvents events;
    private final Repeated.Later later;

    /** Has an entry as long as a task is scheduled for it. */
    private final Map<Cause, Set<Long>> untold = new HashMap<>();

    private record Cause(MemberId peer, DropReason reason) {}

    public DroppedGroups(NodeEvents events, Repeated.Later later) {
        this.events = events;
        this.later = later;
    }

    /** Messages of a group to a peer were dropped. */
    public synchronized void add(MemberId peer, long group, DropReason reason) {
        Cause cause = new Cause(peer, reason);
        boolean isFirst = !untold.containsKey(cause);
        Set<Long> groups = untold.computeIfAbsent(cause, any -> new LinkedHashSet<>());
        groups.add(group);
        if (isFirst) {
            tellAndRepeat(cause);
        } else if (groups.size() == MAX_GROUPS) {
            tell(cause, groups);
        }
    }

    private synchronized void tellAndRepeat(Cause cause) {
        Set<Long> groups = untold.remove(cause);
        if (groups != null && !groups.isEmpty()) {
            tell(cause, groups);
            later.run(() -> tellAndRepeat(cause), INTERVAL_MILLIS);
            untold.put(cause, groups);
        }
    }

    private void tell(Cause cause, Set<Long> groups) {
        events.groupsDropped(cause.peer, cause.reason, List.copyOf(groups));
        groups.clear();
    }
}
