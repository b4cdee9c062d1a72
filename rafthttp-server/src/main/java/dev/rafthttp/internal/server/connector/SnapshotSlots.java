package dev.rafthttp.internal.server.connector;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.MemberId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Limits the concurrency of incoming snapshots, because each snapshot can occupy a thread and create a file.
 * The limits prevent one sender from starving the others. All requests without a sender ID header are treated as coming
 * from one sender. Thread-safe.
 */
public final class SnapshotSlots {
    /**
     * The maximum number of concurrent snapshots from all senders. It leaves most of the pool's 200 threads available
     * for other work. A sender with no snapshot in progress may exceed this limit.
     */
    static final int MAX_TOTAL = 32;

    /** The maximum number of concurrent snapshots from one sender. A sending transport runs at most half as many. */
    public static final int PER_SENDER = 8;

    /** The sender of each snapshot in progress. */
    @GuardedBy("this") private final List<Optional<MemberId>> inUse = new ArrayList<>();

    /**
     * Acquires a slot, which must be released with {@link #release}.
     *
     * @param peer the sender, or empty if the headers do not identify it
     * @return the reason for rejection, or empty if a slot was acquired
     */
    public synchronized Optional<String> acquire(Optional<MemberId> peer) {
        int own = Collections.frequency(inUse, peer);
        if (inUse.size() >= MAX_TOTAL && own > 0) {
            return Optional.of("limit of " + MAX_TOTAL + " concurrent snapshots reached");
        }
        if (own >= PER_SENDER) {
            return Optional.of("limit of " + PER_SENDER + " concurrent snapshots reached for "
                    + peer.map(id -> "peer " + id).orElse("anonymous senders"));
        }
        inUse.add(peer);
        return Optional.empty();
    }

    public synchronized void release(Optional<MemberId> peer) {
        inUse.remove(peer);
    }
}
