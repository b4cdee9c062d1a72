package dev.rafthttp.internal.peer;

import dev.rafthttp.internal.stats.PeerLedger;
import dev.rafthttp.internal.util.Clock;
import java.util.concurrent.TimeUnit;

/** Counts one snapshot that is being received from a peer with its database. Belongs to the thread that receives it. */
public final class SnapshotReceipt {
    private final Clock clock;
    private final PeerLedger ledger;
    private final long startNanos;

    public SnapshotReceipt(Clock clock, PeerLedger ledger) {
        this.clock = clock;
        this.ledger = ledger;
        this.startNanos = clock.nanoTime();
        ledger.snapshotReceiving();
    }

    /** The database is stored, and Raft has taken the message. */
    public void taken(long bytes) {
        ledger.snapshotReceived(bytes, clock.nanoTime() - startNanos);
    }

    /** The snapshot did not arrive completely, or was refused. */
    public void failed(long bytes) {
        ledger.snapshotReceiveFailed(bytes);
    }

    @Override
    public String toString() {
        long millis = TimeUnit.NANOSECONDS.toMillis(clock.nanoTime() - startNanos);
        return "snapshot that began to arrive " + millis + " ms ago, " + ledger;
    }
}
