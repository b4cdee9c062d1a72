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
 * Schedules snapshot transfers and limits their buffer sizes and send rate. Each peer has its own queue and slots, and
 * an equal share of the memory and the rate, so one peer cannot delay another.
 *
 * <p>Thread-safe. The lock is not held while a snapshot is started.
 */
public final class SnapshotScheduler {
    /** The maximum burst duration. Bursts let a sender make up for a timer that fired late. */
    private static final long BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /**
     * The default size of a piece of snapshot data, expressed as the time needed to send it at the rate limit. Pieces
     * are kept small, because each one is sent at full link speed and can delay heartbeats on the same link.
     */
    private static final long PIECE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /**
     * The maximum size of a piece of snapshot data, expressed as the time needed to send it at the rate limit.
     * High-latency links need larger pieces, because only a few pieces can be in flight at once.
     */
    private static final long MAX_PIECE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /**
     * The maximum time for a round in which every running snapshot sends one piece. WIRE: this must be less than 5 s,
     * because etcd aborts a request whose body stalls for that long.
     */
    private static final long MAX_ROUND_NANOS = TimeUnit.SECONDS.toNanos(4);

    private final Clock clock;
    private final int maxSlotsPerPeer;
    private final MemoryBudget memory;

    /** Number of running snapshots across all peers. */
    private int running;

    private long bytesPerSecond;

    /** The time until which bandwidth has been reserved. */
    private long usedUntilNanos;

    public SnapshotScheduler(TransportConfig config, Clock clock) {
        this.clock = clock;
        maxSlotsPerPeer = config.capacities().concurrentSnapshots();
        memory = config.memory();
        setRate(config.snapshotRate());
    }

    /** Returns the rate limit in bytes per second, or 0 if unlimited. */
    public synchronized long rate() {
        return bytesPerSecond;
    }

    /** Returns {@code rate} if it is a valid limit, and otherwise throws {@link IllegalArgumentException}. */
    public static long checkRate(long rate) {
        if (rate != 0 && rate < RaftTransport.MIN_SNAPSHOT_RATE) {
            throw new IllegalArgumentException("snapshot rate must be 0 (unlimited) or at least "
                    + RaftTransport.MIN_SNAPSHOT_RATE + " bytes per second, but is " + rate);
        }
        return rate;
    }

    /** Implements {@code RaftTransport.setSnapshotRate}. */
    public synchronized void setRate(long rate) {
        bytesPerSecond = checkRate(rate);
        usedUntilNanos = clock.nanoTime();
    }

    /** Creates the snapshot queue and slots for a new peer. */
    Share newShare() {
        return new Share();
    }

    /**
     * Returns the number of slots per peer. The number is reduced if the minimum buffers of all peers would otherwise
     * exceed a third of the memory budget.
     */
    private int slotsPerPeer() {
        long smallestBuffer = (UploadRequest.MAX_PARTS + 1L) * UploadRequest.MIN_PART_BYTES;
        return (int) Math.max(1, Math.min(maxSlotsPerPeer, memory.maxBytes() / 3 / memory.peers() / smallestBuffer));
    }

    private long maxPieceNanos() {
        return Math.min(MAX_PIECE_NANOS, MAX_ROUND_NANOS / Math.max(1, running));
    }

    /**
     * Returns the time needed to send a piece at the rate limit. The result is capped, because a large piece created
     * before the rate was lowered would otherwise delay all other pieces.
     */
    private long nanosOf(int bytes) {
        return Math.min(maxPieceNanos(), (long) (1e9 * bytes / bytesPerSecond));
    }

    /** A snapshot's place in its peer's queue. */
    interface Ticket {
        long group();

        /** Called when the snapshot is assigned a slot. */
        void start();
    }

    /** One peer's queue and slots. */
    public final class Share {
        private final Set<Ticket> waiting = new LinkedHashSet<>();

        /**
         * The running snapshots, keyed by group. Each group sends one snapshot at a time, so that it cannot occupy all
         * slots.
         */
        private final Map<Long, Ticket> slots = new HashMap<>();

        /** Starts a snapshot as soon as a slot is free. */
        void enqueue(Ticket ticket) {
            synchronized (SnapshotScheduler.this) {
                waiting.add(ticket);
            }
            assignNextSlot().ifPresent(Ticket::start);
        }

        /** Removes a finished or canceled snapshot, and starts the next queued one. */
        void release(Ticket ticket) {
            synchronized (SnapshotScheduler.this) {
                waiting.remove(ticket);
                if (slots.remove(ticket.group(), ticket)) {
                    running--;
                }
            }
            assignNextSlot().ifPresent(Ticket::start);
        }

        private Optional<Ticket> assignNextSlot() {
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

        /**
         * Returns the largest buffer size per snapshot such that the buffers of all peers together fit in {@code
         * budget}.
         */
        long bufferBytes(long budget) {
            synchronized (SnapshotScheduler.this) {
                return budget / slotsPerPeer() / memory.peers();
            }
        }

        /**
         * Returns the size of the next piece to {@linkplain #reserve reserve}. Running snapshots take turns sending one
         * piece each. To keep the peers' shares equal, a peer with several running snapshots uses smaller pieces.
         *
         * @param wanted the largest piece that the sender can use
         * @param atLeastNanos the minimum send time of a piece, for senders that can have only a few pieces in flight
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

        /**
         * Reserves bandwidth for one piece, and returns the delay in nanoseconds before it may be sent. Reserve only
         * one piece at a time.
         */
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

        /** Releases reserved bandwidth that was not needed because the piece was compressed. */
        void refund(int bytes) {
            synchronized (SnapshotScheduler.this) {
                if (bytesPerSecond > 0) {
                    usedUntilNanos -= nanosOf(bytes);
                }
            }
        }
    }
}
