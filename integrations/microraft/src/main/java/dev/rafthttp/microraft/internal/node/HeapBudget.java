package dev.rafthttp.microraft.internal.node;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Divides the heap among a member's replicas. Their committed entries get an eighth, in addition to the size of their
 * snapshots, and their uncommitted operations get at most another eighth, plus one oversized operation. Thread-safe.
 */
public final class HeapBudget {
    /** Less would slow down a group without saving much. */
    private static final long MIN_WINDOW_BYTES = 64 << 10;

    /** Enough for 200 MB/s at a round trip of 40 ms, and within the transport's queue for one peer. */
    private static final long MAX_WINDOW_BYTES = 8 << 20;

    /** The round trips between two runs then matter little, also on a long link. */
    private static final long MAX_RUN_BYTES = 32 << 20;

    /** What a waiting query counts as. Its size is unknown, because it is never encoded, so this limits their number. */
    static final long QUERY_BYTES = 2 << 10;

    private final long heapBytes;
    private final AtomicInteger replicas = new AtomicInteger();
    private final AtomicLong pendingBytes = new AtomicLong();
    private final AtomicBoolean hasOversized = new AtomicBoolean();

    public HeapBudget(long heapBytes) {
        this.heapBytes = heapBytes;
    }

    /** One replica's part, which is equal to that of every other running replica. */
    final class Part {
        private final AtomicLong ownPendingBytes = new AtomicLong();

        void onStart() {
            replicas.incrementAndGet();
        }

        void onTermination() {
            replicas.decrementAndGet();
        }

        /** Returns the size up to which the log may grow, however small the snapshot is. */
        long logBytes() {
            return heapBytes / 8 / Math.max(1, replicas.get());
        }

        /** Returns how much may be in flight to one follower, and how much may wait for the replica's thread. */
        long windowBytes() {
            return Math.max(MIN_WINDOW_BYTES, Math.min(MAX_WINDOW_BYTES, logBytes() / 4));
        }

        /** Returns how much of a snapshot may arrive at once. It waits in a file, and then for the replica's thread. */
        long runBytes() {
            return Math.min(MAX_RUN_BYTES, heapBytes / 16);
        }

        /**
         * Reserves memory for a request until it completes. A group may borrow what the others do not use, but cannot
         * take their own parts away, so one without a quorum stops no other. Beyond that, the member admits one large
         * request at a time, which would otherwise starve beside small ones.
         *
         * @param hasQuorum whether the request can complete soon, and so may keep other large ones out
         * @return null if too much is pending
         */
        @Nullable Reservation tryReserve(long bytes, boolean hasQuorum) {
            long own = ownPendingBytes.addAndGet(bytes);
            long total = pendingBytes.addAndGet(bytes);
            Reservation reservation = new Reservation(this, bytes, false);
            long share = logBytes() / 2;
            if (own <= share || total <= heapBytes / 16) {
                return reservation;
            }
            reservation.release();
            return hasQuorum && bytes > share / 2 && hasOversized.compareAndSet(false, true)
                    ? new Reservation(this, 0, true)
                    : null;
        }
    }

    /** The memory of one pending request. Used by one thread at a time. */
    final class Reservation {
        private final Part part;
        private long bytes;
        private boolean isOversized;

        private Reservation(Part part, long bytes, boolean isOversized) {
            this.part = part;
            this.bytes = bytes;
            this.isOversized = isOversized;
        }

        /** Idempotent. */
        void release() {
            part.ownPendingBytes.addAndGet(-bytes);
            pendingBytes.addAndGet(-bytes);
            bytes = 0;
            if (isOversized) {
                isOversized = false;
                hasOversized.set(false);
            }
        }
    }
}
