package dev.rafthttp.internal.peer;

import dev.rafthttp.internal.stats.PeerStats;
import dev.rafthttp.internal.stats.SnapshotMeter;
import dev.rafthttp.internal.util.Clock;

/** Counts one snapshot that is being received from a peer with its data. One thread at a time. */
public final class SnapshotReceipt {
    private final Clock clock;
    private final PeerStats stats;
    private final long startNanos;
    private final SnapshotMeter meter;

    public SnapshotReceipt(Peer peer, long group, long term, long index) {
        this.clock = peer.clock();
        this.stats = peer.stats();
        this.startNanos = clock.nanoTime();
        this.meter = stats.snapshotBegun(false, group, term, index);
    }

    public SnapshotMeter meter() {
        return meter;
    }

    /** The snapshot data is stored, and Raft has taken the message. */
    public void taken(long bytes) {
        stats.snapshotEnded(meter, true, bytes, clock.nanoTime() - startNanos);
    }

    /** The snapshot did not arrive completely, or was refused. */
    public void failed(long bytes) {
        stats.snapshotEnded(meter, false, bytes, clock.nanoTime() - startNanos);
    }
}
