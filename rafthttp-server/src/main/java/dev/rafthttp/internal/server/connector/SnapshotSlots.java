package dev.rafthttp.internal.server.connector;

import dev.rafthttp.MemberId;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Limits how many snapshots are received at the same time, and how often one may begin. Each snapshot may hold a
 * thread, and leave a file. No sender can take all slots from the others. Senders that do not name themselves
 * in the headers count as one.
 *
 * <p>Any thread. Guarded by its own lock.
 */
public final class SnapshotSlots {
    /**
     * More than a member ever receives at once, and few of the 200 threads, which other requests need too.
     * A sender that has none gets one beyond this.
     */
    static final int ALL = 32;

    /** As many as our transport sends to one peer. */
    public static final int PER_SENDER = 8;

    /** How many snapshots one sender may begin in a row. Afterwards one for each interval. */
    static final int IN_A_ROW = 16;

    static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final LongSupplier nanoTime;

    // Guarded by this. There are at most as many senders as there were peers.
    private final Map<Optional<MemberId>, Sender> senders = new HashMap<>();
    private int taken;

    private static final class Sender {
        private int taken;

        /** A snapshot that begins earlier than this uses up one of those in a row. */
        private long dueNanos;

        Sender(long nowNanos) {
            dueNanos = nowNanos;
        }
    }

    /** @param nanoTime as {@link System#nanoTime} */
    public SnapshotSlots(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /**
     * Takes a slot, which is given back with {@link #free}.
     *
     * @param peer the sender of the snapshot; empty if the headers do not name it
     * @return why there is no slot, in words; empty if one was taken
     */
    public synchronized Optional<String> take(Optional<MemberId> peer) {
        long now = nanoTime.getAsLong();
        Sender sender = senders.computeIfAbsent(peer, any -> new Sender(now));
        if (taken >= ALL && sender.taken > 0) {
            return Optional.of(ALL + " snapshots are being received already");
        }
        if (sender.taken >= PER_SENDER) {
            return Optional.of(PER_SENDER + " snapshots are being received from " + name(peer) + " already");
        }
        long due = Math.max(0, sender.dueNanos - now);
        if (due >= IN_A_ROW * INTERVAL_NANOS) {
            return Optional.of("more than one snapshot per second comes from " + name(peer));
        }
        sender.dueNanos = now + due + INTERVAL_NANOS;
        sender.taken++;
        taken++;
        return Optional.empty();
    }

    private static String name(Optional<MemberId> peer) {
        return peer.map(id -> "peer " + id).orElse("senders without a name");
    }

    /** Gives a slot back. */
    public synchronized void free(Optional<MemberId> peer) {
        Objects.requireNonNull(senders.get(peer), "free() without take()").taken--;
        taken--;
    }
}
