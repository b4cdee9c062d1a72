package dev.rafthttp.internal.memory;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.concurrent.Invariants;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.log.LogText;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Limits how much of a {@link MemoryBudget} one kind of request, or one sender, may use. Requests that would exceed the
 * quota fail. Thread-safe.
 */
public final class Quota {
    /**
     * The number of bytes that a request to a top-level quota may use without being charged. Additional memory is
     * charged in multiples of this size.
     */
    public static final int FREE_BYTES = 64 << 10;

    /**
     * A smaller uncharged allowance per request, in bytes, for quotas that serve thousands of concurrent requests. It
     * is large enough for a heartbeat or a vote.
     */
    private static final int SMALL_FREE_BYTES = 4 << 10;

    /** The uncharged allowance for a member's request, in bytes. It is large enough for a batch of heartbeats. */
    static final int MEMBER_FREE_BYTES = 16 << 10;

    private final MemoryBudget budget;
    private final @Nullable Quota parent;
    private final String name;
    private final long maxBytes;
    private final int freeBytes;
    private final AtomicLong usedBytes;

    /**
     * Creates a top-level quota, which draws directly on the budget.
     *
     * @param name a plural noun for error messages, such as {@code posts from the node}
     */
    public Quota(MemoryBudget budget, String name, long maxBytes) {
        this(budget, null, name, maxBytes, FREE_BYTES);
    }

    private Quota(MemoryBudget budget, @Nullable Quota parent, String name, long maxBytes, int freeBytes) {
        this(budget, parent, name, maxBytes, freeBytes, new AtomicLong());
    }

    private Quota(
            MemoryBudget budget,
            @Nullable Quota parent,
            String name,
            long maxBytes,
            int freeBytes,
            AtomicLong usedBytes) {
        this.usedBytes = usedBytes;
        this.budget = budget;
        this.parent = parent;
        this.name = name;
        this.maxBytes = maxBytes;
        this.freeBytes = freeBytes;
    }

    /**
     * Creates the quota for request bodies. It is sized so that the largest decoded message fits within a single
     * sender's share.
     */
    static Quota forRequests(MemoryBudget budget) {
        long perSender = budget.maxBytes() / 2 + MessageSize.HEAP_ALLOWANCE + FREE_BYTES;
        return new Quota(budget, "requests", perSender / 2 * 3);
    }

    /**
     * Creates the snapshot quota, which is large enough for the largest message and its encoded copy. The free
     * allowance per snapshot is small, because thousands of snapshots can be queued.
     */
    static Quota forSnapshots(MemoryBudget budget) {
        return new Quota(budget, null, "outgoing snapshots", budget.maxBytes() / 2 + FREE_BYTES, SMALL_FREE_BYTES);
    }

    /** Creates a member's share, which is two thirds of this quota. Only the caller retains it. */
    public Quota newShare(MemberId member) {
        return new Quota(budget, this, "requests from peer " + member, maxBytes / 3 * 2, MEMBER_FREE_BYTES);
    }

    /** Creates the share of all unauthenticated senders, which is as large as a member's. */
    Quota newUnauthenticatedShare() {
        return new Quota(budget, this, "unauthenticated requests", maxBytes / 3 * 2, SMALL_FREE_BYTES);
    }

    /** Returns the same quota for a {@linkplain MemoryBudget#newView view} of its budget, and of its parent. */
    Quota viewFor(MemoryBudget view, @Nullable Quota parentView) {
        return new Quota(view, parentView, name, maxBytes, freeBytes, usedBytes);
    }

    /** Opens a charge for one request. */
    public Charge open() {
        return new Charge();
    }

    public long usedBytes() {
        return usedBytes.get();
    }

    public long maxBytes() {
        return maxBytes;
    }

    private void acquire(long bytes, long requestBytes) {
        long before;
        do {
            // Check the limit before adding the bytes. Otherwise a request that is about to be rejected could briefly
            // inflate the usage and cause a concurrent request to fail.
            before = usedBytes.get();
            check(bytes, before);
        } while (!usedBytes.compareAndSet(before, before + bytes));
        try {
            if (parent != null) {
                parent.acquire(bytes, requestBytes);
            } else if (budget.reclaim(budget.maxBytes() - bytes, requestBytes)) {
                budget.charge(bytes);
            } else {
                throw exceeded(bytes, budget.toString());
            }
        } catch (MemoryLimitException e) {
            usedBytes.addAndGet(-bytes);
            throw e;
        }
    }

    private boolean isPlentiful(long bytes) {
        return usedBytes.get() + bytes <= maxBytes / 2
                && (parent != null ? parent.isPlentiful(bytes) : budget.usedBytes() + bytes <= budget.maxBytes() / 2);
    }

    private void check(long bytes, long used) {
        if (bytes > maxBytes - used) {
            budget.recordPressure();
            throw exceeded(bytes, name + " use " + LogText.size(used) + " of " + LogText.size(maxBytes));
        }
    }

    private static MemoryLimitException exceeded(long bytes, String usage) {
        return new MemoryLimitException(
                "memory limit exceeded: cannot reserve " + LogText.size(bytes) + " (" + usage + ")");
    }

    private void release(long bytes) {
        long used = usedBytes.addAndGet(-bytes);
        assert used >= 0 : Invariants.violation(name + " use " + used + " bytes");
        if (parent != null) {
            parent.release(bytes);
        } else {
            budget.release(bytes);
        }
    }

    /**
     * Tracks the memory reserved for one request. Only one thread at a time may reserve or release memory, but any
     * thread may close the charge.
     */
    public final class Charge implements AutoCloseable {
        private final AtomicLong charged = new AtomicLong();
        private volatile boolean closed;

        /** The reserved bytes, including the free allowance. Accessed only by the reserving thread. */
        private long reserved = freeBytes;

        private Charge() {}

        /**
         * Reserves memory for the request.
         *
         * @param totalBytes the total size of the reservation, including bytes already reserved
         * @throws MemoryLimitException if the memory is not available. The earlier reservation is kept
         */
        public void reserve(long totalBytes) {
            if (totalBytes <= reserved) {
                return;
            }
            long bytes = (totalBytes - reserved + FREE_BYTES - 1) / FREE_BYTES * FREE_BYTES;
            acquire(bytes, totalBytes);
            charged.addAndGet(bytes);
            reserved += bytes;
            if (closed) {
                // Another thread may have closed the charge before these bytes were added, so release them here.
                releaseCharged();
            }
        }

        /**
         * Like {@link #reserve}, for memory that only makes the request faster. It must leave half of the quota and of
         * the budget free, so that no message is dropped or rejected for its sake.
         *
         * @return whether the memory is reserved
         */
        public boolean reserveIfPlentiful(long totalBytes) {
            if (totalBytes > reserved && !isPlentiful(totalBytes - reserved)) {
                return false;
            }
            try {
                reserve(totalBytes);
                return true;
            } catch (MemoryLimitException takenMeanwhile) {
                return false;
            }
        }

        /**
         * Checks an announced length against the quota without reserving memory, so that a client cannot occupy memory
         * by sending only headers.
         *
         * @param totalBytes the announced length, or a negative number if it is unknown
         * @throws MemoryLimitException if that length does not currently fit in the quota
         */
        public void expect(long totalBytes) {
            for (Quota quota = Quota.this; quota != null && totalBytes > reserved; quota = quota.parent) {
                quota.check(totalBytes - reserved, quota.usedBytes());
            }
        }

        /** Releases all reserved memory. */
        public void release() {
            if (reserved > freeBytes) {
                reserved = freeBytes;
                releaseCharged();
            }
        }

        private void releaseCharged() {
            Quota.this.release(charged.getAndSet(0));
        }

        /** Releases all reserved memory. Later reservations are released immediately. */
        @Override
        public void close() {
            closed = true;
            releaseCharged();
        }
    }
}
