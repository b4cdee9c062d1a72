package dev.rafthttp.internal.peer;

import dev.rafthttp.internal.stats.PeerStats;
import dev.rafthttp.internal.util.Clock;
import java.util.concurrent.TimeUnit;

/** Counts one snapshot that is being received from a peer with its data. Belongs to the thread that receives it. */
public final class SnapshotReceipt {
    private final Clock clock;
    private final PeerStats stats;
    private final long startNanos;

    public SnapshotReceipt(Clock clock, PeerStats stats) {
        this.clock = clock;
        this.stats = stats;
        this.startNanos = clock.nanoTime();
        stats.snapshotReceiving();
    }

    /** The snapshot data is stored, and Raft has taken the message. */
    public void taken(long bytes) {
        stats.snapshotReceived(bytes, clock.nanoTime() - startNanos);
    }

    /** The snapshot did not arrive completely, or was refused. */
    public void failed(long bytes) {
        stats.snapshotReceiveFailed(bytes);
    }

    @Override
    public String toString() {
        long millis = TimeUnit.NANOSECONDS.toMillis(clock.nanoTime() - startNanos);
        return "snapshot that began to arrive " + millis + " ms ago, " + stats;
    }
}
