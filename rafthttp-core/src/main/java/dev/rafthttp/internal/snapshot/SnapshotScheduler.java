package dev.rafthttp.internal.snapshot;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.util.Clock;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Decides for all peers of a transport when a snapshot begins, and when its next bytes are sent. Any thread; guarded by its own lock,
 * which is not held while a snapshot begins.
 */
public final class SnapshotScheduler {
    /** A sender that is late, as timers are, may catch up by so much. */
    private static final long BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** A piece leaves at the speed of the link, and heartbeats queue behind it. So it is what the rate allows in this time. */
    private static final long PIECE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** WIRE: etcd ends a body that pauses for 5 s. This times {@link TransportConfig#MAX_CONCURRENT_SNAPSHOTS} is less. */
    private static final long MAX_PIECE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final Clock clock;
    private final int maxConcurrent;

    /** By peer, in the order of their turns, so that a peer with a thousand snapshots to get keeps no other waiting. */
    private final Map<MemberId, Set<Ticket>> waiting = new LinkedHashMap<>();

    private final Map<Key, Ticket> running = new HashMap<>();

    private long bytesPerSecond;

    /** Until when the rate has been used up. */
    private long usedUntilNanos;

    /** A group sends one snapshot at a time to a peer, so that it cannot take the slots of all others. */
    private record Key(MemberId peer, long group) {}

    public SnapshotScheduler(TransportConfig config, Clock clock) {
        this.clock = clock;
        maxConcurrent = config.concurrentSnapshots();
        setRate(config.snapshotRate());
    }

    /** The limit in bytes per second; 0 for none. */
    public synchronized long rate() {
        return bytesPerSecond;
    }

    /** Returns a valid rate limit, and throws {@link IllegalArgumentException} for any other. */
    public static long checkRate(long rate) {
        if (rate != 0 && rate < RaftTransport.MIN_SNAPSHOT_RATE) {
            throw new IllegalArgumentException("snapshot rate is " + rate + " bytes per second: expected at least "
                    + RaftTransport.MIN_SNAPSHOT_RATE + ", or 0 for no limit");
        }
        return rate;
    }

    /** As {@code RaftTransport.setSnapshotRate}. */
    public synchronized void setRate(long rate) {
        bytesPerSecond = checkRate(rate);
        usedUntilNanos = clock.nanoTime();
    }

    /**
     * The most bytes to {@linkplain #reserve reserve} at once.
     *
     * @param atLeastNanos for how long a piece should last, if the sender can have only few in flight
     */
    public synchronized int pieceBytes(long atLeastNanos) {
        long nanos = Math.max(PIECE_NANOS, Math.min(atLeastNanos, MAX_PIECE_NANOS));
        return bytesPerSecond == 0 ? Integer.MAX_VALUE : (int) (bytesPerSecond / 1e9 * nanos);
    }

    /** Counts bytes against the rate, and returns after how many nanoseconds they may be sent. Each sender reserves one piece at a time. */
    public synchronized long reserve(int bytes) {
        if (bytesPerSecond == 0) {
            return 0;
        }
        long now = clock.nanoTime();
        long wait = Math.max(usedUntilNanos - now, -BURST_NANOS);
        // A piece that was sized before the rate was lowered must not hold up all others.
        usedUntilNanos = now + wait + Math.min(MAX_PIECE_NANOS, (long) (1e9 * bytes / bytesPerSecond));
        return Math.max(0, wait);
    }

    /** Fewer bytes are sent than were reserved, because they have been compressed. */
    synchronized void refund(int bytes) {
        if (bytesPerSecond > 0) {
            usedUntilNanos -= Math.min(MAX_PIECE_NANOS, (long) (1e9 * bytes / bytesPerSecond));
        }
    }

    /** A snapshot's place in the queue. */
    final class Ticket {
        private final MemberId peer;
        private final Key key;
        private final Runnable start;

        Ticket(MemberId peer, long group, Runnable start) {
            this.peer = peer;
            this.key = new Key(peer, group);
            this.start = start;
        }

        /** Starts the snapshot, now or when its turn has come. */
        void enqueue() {
            synchronized (SnapshotScheduler.this) {
                waiting.computeIfAbsent(peer, any -> new LinkedHashSet<>()).add(this);
            }
            startNext();
        }

        /** The snapshot has ended, or no longer waits. */
        void release() {
            synchronized (SnapshotScheduler.this) {
                waiting.computeIfPresent(peer, (any, queue) -> queue.remove(this) && queue.isEmpty() ? null : queue);
                running.remove(key, this);
            }
            startNext();
        }
    }

    private void startNext() {
        takeNext().ifPresent(next -> next.start.run());
    }

    private synchronized Optional<Ticket> takeNext() {
        if (running.size() >= maxConcurrent) {
            return Optional.empty();
        }
        Optional<Ticket> next = waiting.entrySet().stream()
                .filter(queue -> runningTo(queue.getKey()) < Peer.MAX_SNAPSHOTS)
                // By turns alone, a peer whose snapshots last longest would come to hold all places.
                .sorted(Comparator.comparingLong(queue -> runningTo(queue.getKey())))
                .flatMap(queue -> queue.getValue().stream())
                .filter(each -> !running.containsKey(each.key))
                .findFirst();
        next.ifPresent(ticket -> {
            Set<Ticket> queue = Objects.requireNonNull(waiting.remove(ticket.peer));
            queue.remove(ticket);
            if (!queue.isEmpty()) {
                waiting.put(ticket.peer, queue);
            }
            running.put(ticket.key, ticket);
        });
        return next;
    }

    private long runningTo(MemberId peer) {
        return running.values().stream().filter(each -> each.peer.equals(peer)).count();
    }

    @Override
    public synchronized String toString() {
        return running.size() + " of " + maxConcurrent + " snapshots are being sent, "
                + waiting.values().stream().mapToInt(Set::size).sum() + " wait";
    }
}
