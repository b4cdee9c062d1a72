package dev.rafthttp.sidecar.peers;

import dev.rafthttp.MemberId;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The members that the node has reported as removed. Their requests are refused, and messages to them are dropped. Any
 * thread.
 */
public final class RemovedMembers {
    private final Set<MemberId> ids = ConcurrentHashMap.newKeySet();

    public boolean contains(MemberId id) {
        return ids.contains(id);
    }

    /** Adds a removed member; false if it was already here. */
    boolean add(MemberId id) {
        return ids.add(id);
    }

    void remove(MemberId id) {
        ids.remove(id);
    }

    /** All of them, sorted by ID. */
    List<MemberId> all() {
        return ids.stream().sorted().toList();
    }
}
