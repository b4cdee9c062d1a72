package dev.rafthttp.sidecarclient;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotStatus;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Tracks a session's in-flight snapshots and reports the result of each one to Raft exactly once. Thread-safe. */
final class PendingSnapshots {
    private final Reports reports;

    // Guarded by this.
    private final Map<Replica, List<Envelope>> pending = new HashMap<>();
    private boolean closed;

    /** The key that matches a {@code snapshot-status} event to its snapshot. */
    record Replica(MemberId peer, long group, long id) {
        static Replica of(Envelope snapshot) {
            return new Replica(
                    snapshot.peer(), snapshot.group(), snapshot.message().getTo());
        }
    }

    PendingSnapshots(Reports reports) {
        this.reports = reports;
    }

    /** Registers a snapshot before it is sent. If the session is closed, reports a failure and returns false. */
    synchronized boolean add(Envelope snapshot) {
        if (closed) {
            reports.snapshot(snapshot, SnapshotStatus.FAILURE);
            return false;
        }
        pending.computeIfAbsent(Replica.of(snapshot), any -> new ArrayList<>()).add(snapshot);
        return true;
    }

    /**
     * Reports the given status for the oldest pending snapshot that was sent to the replica. Does nothing if no
     * snapshot is pending.
     */
    synchronized void complete(Replica replica, SnapshotStatus status) {
        report(replica, 0, status);
    }

    /**
     * Reports a snapshot as failed. Call this method when the sidecar will not send a status event for the snapshot.
     *
     * <p>Status events identify only the replica, so an event for another snapshot may already have completed this one.
     * In that case, the replica's oldest pending snapshot is reported as failed instead.
     */
    synchronized void fail(Envelope snapshot) {
        Replica replica = Replica.of(snapshot);
        int index = pending.getOrDefault(replica, List.of()).lastIndexOf(snapshot);
        report(replica, Math.max(0, index), SnapshotStatus.FAILURE);
    }

    private void report(Replica replica, int index, SnapshotStatus status) {
        List<Envelope> snapshots = pending.get(replica);
        if (snapshots != null) {
            reports.snapshot(snapshots.remove(index), status);
            if (snapshots.isEmpty()) {
                pending.remove(replica);
            }
        }
    }

    /** Reports all pending snapshots as failed. */
    synchronized void close() {
        closed = true;
        pending.values().stream()
                .flatMap(List::stream)
                .forEach(snapshot -> reports.snapshot(snapshot, SnapshotStatus.FAILURE));
        pending.clear();
    }
}
