package dev.rafthttp.internal.snapshot;

import dev.rafthttp.RaftTransport;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.util.Clock;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Decides when a snapshot begins, how much it may buffer, and when its next bytes are sent. Each peer has its own
 * queue and slots, and an equal share of the memory and the rate. So nothing that one peer does delays another.
 *
 * <p>Any thread; guarded by its own lock, which is not held while a snapshot begins.
 */
public final class SnapshotScheduler {
    /** A sender that is late, as timers are, may catch up by so much. */
    private static final long BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** A piece leaves at the speed of the link, and heartbeats queue behind it. So it lasts this long at the rate. */
    private static final long PIECE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** On a long link pieces are larger, because only few can be in flight. */
    private static final long MAX_PIECE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** One piece of every running snapshot fits in this time. WIRE: etcd ends a body that pauses for 5 s. */
    private static final long MAX_ROUND_NANOS = TimeUnit.SECONDS.toNanos(4);

    private final Clock clock;
    private final int maxSlotsPerPeer;
    private final MemoryBudget memory;

    /** The snapshots that are being sent to all peers. */
    private int running;

    private long bytesPerSecond;

    /** Until when the rate has been used up. */
    private long usedUntilNanos;

    public SnapshotScheduler(TransportConfig config, Clock clock) {
        this.clock = clock;
        maxSlotsPerPeer = config.capacities().concurrentSnapshots();
        memory = config.memory();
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

    /** The share of a new peer. */
    Share newShare() {
        return new Share();
    }

    /** With very many peers, each gets fewer slots, so that even the smallest buffers fit in a third of the budget. */
    private int slotsPerPeer() {
        long smallestBuffer = (UploadRequest.MAX_PARTS + 1L) * UploadRequest.MIN_PART_BYTES;
        return (int) Math.max(1, Math.min(maxSlotsPerPeer, memory.maxBytes() / 3 / memory.peers() / smallestBuffer));
    }

    private long maxPieceNanos() {
        return Math.min(MAX_PIECE_NANOS, MAX_ROUND_NANOS / Math.max(1, running));
    }

    /** A piece that was sized before the rate was lowered must not hold up all others. */
    private long nanosOf(int bytes) {
        return Math.min(maxPieceNanos(), (long) (1e9 * bytes / bytesPerSecond));
    }

    /** A snapshot's place in its peer's queue. */
    interface Ticket {
        long group();

        /** Its turn has come. */
        void start();
    }

    /** What one peer has of the scheduler. */
    public final class Share {
        private final Set<Ticket> waiting = new LinkedHashSet<>();

        /** By group: each sends one snapshot at a time, so that it cannot take the slots of all others. */
        private final Map<Long, Ticket> slots = new HashMap<>();

        /** Starts a snapshot, now or when its turn has come. */
        void enqueue(Ticket ticket) {
            synchronized (SnapshotScheduler.this) {
                waiting.add(ticket);
            }
            takeNext().ifPresent(Ticket::start);
        }

        /** The snapshot has ended, or no longer waits. */
        void release(Ticket ticket) {
            synchronized (SnapshotScheduler.this) {
                waiting.remove(ticket);
                if (slots.remove(ticket.group(), ticket)) {
                    running--;
                }
            }
            takeNext().ifPresent(Ticket::start);
        }

        private Optional<Ticket> takeNext() {
            synchronized (SnapshotScheduler.this) {
                if (slots.size() >= slotsPerPeer()) {
                    return Optional.empty();
                }
                Optional<Ticket> next = waiting.stream()
                        .filter(ticket -> !slots.containsKey(ticket.group()))
                        .findFirst();
                next.ifPresent(ticket -> {
                    waiting.remove(ticket);
                    slots.put(ticket.group(), ticket);
                    running++;
                });
                return next;
            }
        }

        /** How much one snapshot may buffer, if those in all slots of all peers are to stay within a budget. */
        long bufferBytes(long budget) {
            synchronized (SnapshotScheduler.this) {
                return budget / slotsPerPeer() / memory.peers();
            }
        }

        /**
         * How many bytes to {@linkplain #reserve reserve} next. Running snapshots take turns, piece by piece, so those
         * of a peer with several get smaller pieces.
         *
         * @param wanted the most that the sender can use
         * @param atLeastNanos for how long a piece should last, if the sender can have only few in flight
         */
        public int pieceBytes(int wanted, long atLeastNanos) {
            synchronized (SnapshotScheduler.this) {
                if (bytesPerSecond == 0) {
                    return wanted;
                }
                long nanos = Math.min(Math.max(PIECE_NANOS, atLeastNanos), maxPieceNanos());
                int bytes = (int) Math.min(wanted, bytesPerSecond / 1e9 * nanos);
                boolean competes = running > slots.size();
                return Math.max(1, competes ? bytes / Math.max(1, slots.size()) : bytes);
            }
        }

        /** Counts a piece against the rate, and returns after how many nanoseconds it may be sent. One at a time. */
        public long reserve(int bytes) {
            synchronized (SnapshotScheduler.this) {
                if (bytesPerSecond == 0) {
                    return 0;
                }
                long now = clock.nanoTime();
                long wait = Math.max(usedUntilNanos - now, -BURST_NANOS);
                usedUntilNanos = now + wait + nanosOf(bytes);
                return Math.max(0, wait);
            }
        }

        /** Fewer bytes are sent than were reserved, because they have been compressed. */
        void refund(int bytes) {
            synchronized (SnapshotScheduler.this) {
                if (bytesPerSecond > 0) {
                    usedUntilNanos -= nanosOf(bytes);
                }
            }
        }
    }
}
