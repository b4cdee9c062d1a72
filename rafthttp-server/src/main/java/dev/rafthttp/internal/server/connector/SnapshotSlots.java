package dev.rafthttp.internal.server.connector;

import dev.rafthttp.MemberId;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Limits the concurrency and rate of incoming snapshots, because each snapshot can occupy a thread and create a file.
 * The limits prevent one sender from starving the others. All requests without a sender ID header are treated as coming
 * from one sender. Thread-safe.
 */
public final class SnapshotSlots {
    /**
     * The maximum number of concurrent snapshots from all senders. It leaves most of the pool's 200 threads available
     * for other work. A sender with no snapshot in progress may exceed this limit.
     */
    static final int MAX_TOTAL = 32;

    /**
     * The maximum number of concurrent snapshots from one sender. A sending transport applies the same limit to each
     * peer.
     */
    public static final int PER_SENDER = 8;

    /**
     * The number of snapshots that a sender may start in a burst. The allowance is replenished at a rate of one
     * snapshot per interval.
     */
    static final int BURST = 16;

    static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final LongSupplier nanoTime;

    // The state of each sender, guarded by this. The map's size is bounded by the number of peers ever seen.
    private final Map<Optional<MemberId>, Sender> senders = new HashMap<>();
    private int inUse;

    private static final class Sender {
        private int inUse;

        /** The time at which the burst allowance is fully replenished. */
        private long dueNanos;

        Sender(long nowNanos) {
            dueNanos = nowNanos;
        }
    }

    /** @param nanoTime a clock like {@link System#nanoTime} */
    public SnapshotSlots(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /**
     * Acquires a slot, which must be released with {@link #release}.
     *
     * @param peer the sender, or empty if the headers do not identify it
     * @return the reason for rejection, or empty if a slot was acquired
     */
    public synchronized Optional<String> acquire(Optional<MemberId> peer) {
        long now = nanoTime.getAsLong();
        Sender sender = senders.computeIfAbsent(peer, any -> new Sender(now));
        if (inUse >= MAX_TOTAL && sender.inUse > 0) {
            return Optional.of("limit of " + MAX_TOTAL + " concurrent snapshots reached");
        }
        if (sender.inUse >= PER_SENDER) {
            return Optional.of("limit of " + PER_SENDER + " concurrent snapshots reached for " + name(peer));
        }
        long due = Math.max(0, sender.dueNanos - now);
        if (due >= BURST * INTERVAL_NANOS) {
            return Optional.of(name(peer) + " exceeded the limit of one snapshot per second");
        }
        sender.dueNanos = now + due + INTERVAL_NANOS;
        sender.inUse++;
        inUse++;
        return Optional.empty();
    }

    private static String name(Optional<MemberId> peer) {
        return peer.map(id -> "peer " + id).orElse("anonymous senders");
    }

    public synchronized void release(Optional<MemberId> peer) {
        Objects.requireNonNull(senders.get(peer), "release() without acquire()").inUse--;
        inUse--;
    }
}
