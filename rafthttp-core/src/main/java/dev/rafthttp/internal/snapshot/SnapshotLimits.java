package dev.rafthttp.internal.snapshot;

import java.util.concurrent.TimeUnit;

/** The limits that the sender of snapshots observes, and that the receiver relies on. */
public final class SnapshotLimits {
    /**
     * Maximum number of concurrent snapshots per peer and group. Raft sends one snapshot at a time, but may start
     * another if the first one stalls.
     */
    public static final int MAX_PER_GROUP = 8;

    /**
     * Maximum number of snapshots per peer that wait for the peer's node. The sender polls for each about once per
     * second. It also counts its running transfers, because each of them may end up waiting.
     */
    public static final int MAX_WAITS = 128;

    /** The maximum interval between polls while the receiver's node holds the snapshot. */
    public static final long MAX_WAIT_POLL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private SnapshotLimits() {}
}
