package dev.rafthttp.internal.peer;

import dev.rafthttp.internal.stats.SnapshotMeter;

/** Records the statistics of one inbound snapshot. Not thread-safe. */
public final class SnapshotReceipt {
    private final SnapshotMeter meter;

    public SnapshotReceipt(Peer peer, long group, long term, long index) {
        this.meter = new SnapshotMeter(false, group, term, index, peer.clock(), peer.events());
    }

    public SnapshotMeter meter() {
        return meter;
    }

    /** Records that the data is stored and Raft has accepted the message. */
    public void succeeded(long bytes) {
        meter.end(true, bytes);
    }

    /** Records that the snapshot was incomplete or rejected. */
    public void failed(long bytes) {
        meter.end(false, bytes);
    }
}
