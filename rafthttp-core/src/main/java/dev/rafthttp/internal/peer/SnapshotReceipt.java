package dev.rafthttp.internal.peer;

import dev.rafthttp.internal.stats.PeerStats;
import dev.rafthttp.internal.stats.SnapshotMeter;
import dev.rafthttp.internal.util.Clock;

/** Records the statistics of one inbound snapshot. Not thread-safe. */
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

    /** Records that the data is stored and Raft has accepted the message. */
    public void succeeded(long bytes) {
        stats.snapshotEnded(meter, true, bytes, clock.nanoTime() - startNanos);
    }

    /** Records that the snapshot was incomplete or rejected. */
    public void failed(long bytes) {
        stats.snapshotEnded(meter, false, bytes, clock.nanoTime() - startNanos);
    }
}
