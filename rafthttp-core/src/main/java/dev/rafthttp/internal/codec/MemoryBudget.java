package dev.rafthttp.internal.codec;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.error.MemoryLimitException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The heap that all streams and requests together may take while they receive: for bodies that are being collected, and
 * for messages that are being decoded or that Raft has not taken yet. Thread-safe; charges take no lock.
 *
 * <p>The first {@link #FREE_BYTES} of each stream or request are not charged. Heartbeats and small messages therefore
 * do not touch the budget, and are never refused for lack of memory. Requests that anybody can send have fewer free bytes,
 * because there may be thousands of them.
 */
public final class MemoryBudget {
    /** The bytes that a stream or request may take without a charge, and the unit in which more is taken. */
    public static final int FREE_BYTES = 64 << 10;

    /** The same for a request whose sender is not proved: enough for a heartbeat, a vote, or the renewal of a lease. */
    static final int FREE_BYTES_OF_ANYBODY = 4 << 10;

    private final String what;
    private final int freeBytes;
    private final @Nullable MemoryBudget whole;
    private final long maxBytes;
    private final AtomicLong bytes = new AtomicLong();

    // Guarded by this.
    private final Map<Optional<MemberId>, MemoryBudget> senders = new HashMap<>();

    /** @param maxBytes the most that may be taken, not counting the free bytes of each stream or request */
    public MemoryBudget(long maxBytes) {
        this("all that is being received", null, maxBytes, FREE_BYTES);
    }

    private MemoryBudget(String what, @Nullable MemoryBudget whole, long maxBytes, int freeBytes) {
        this.freeBytes = freeBytes;
        this.what = what;
        this.whole = whole;
        this.maxBytes = maxBytes;
    }

    /** A budget that refuses nothing, for a user that limits itself, such as a tool that decodes one file. */
    public static MemoryBudget unlimited() {
        return new MemoryBudget(Long.MAX_VALUE);
    }

    /**
     * A budget for one sender or one kind of request. It may take at most half of this budget, so the other half is
     * left for all others.
     *
     * @param whose who it is for, in the words of an error, such as {@code from peer 8e9e05c52164694d}
     */
    public MemoryBudget share(String whose) {
        return new MemoryBudget(what + " " + whose, this, maxBytes / 2, FREE_BYTES);
    }

    /** It is larger by the free bytes that its requests lack, so that the largest post still fits. */
    private MemoryBudget shareOfAnybody() {
        return new MemoryBudget(what + " by posts", this, maxBytes / 2 + FREE_BYTES, FREE_BYTES_OF_ANYBODY);
    }

    /**
     * The {@linkplain #share share} of a sender, the same at each call.
     *
     * @param peer a member of the cluster, because its share is kept. Empty for all posts whose sender is not proved by a
     *     certificate: anybody can post in the name of a member, and must not take the share of its streams
     */
    public synchronized MemoryBudget shareOf(Optional<MemberId> peer) {
        return senders.computeIfAbsent(
                peer, any -> peer.map(id -> share("from peer " + id)).orElseGet(this::shareOfAnybody));
    }

    /** Discards a member's share and its parts. Open charges stay valid. */
    public synchronized void forget(MemberId peer) {
        senders.remove(Optional.of(peer));
        senders.values().forEach(share -> share.forget(peer));
    }

    /** Opens the account of one stream or request. */
    public Charge open() {
        return new Charge();
    }

    /** The bytes that are taken now. */
    public long bytes() {
        return bytes.get();
    }

    /** The most bytes that may be taken. */
    public long maxBytes() {
        return maxBytes;
    }

    private void take(long more) {
        long before;
        do {
            before = bytes.get();
            checkFits(more, before);
            // Checked before it is added: a refused request must not take memory from others, not even for a moment.
        } while (!bytes.compareAndSet(before, before + more));
        if (whole != null) {
            try {
                whole.take(more);
            } catch (MemoryLimitException full) {
                bytes.addAndGet(-more);
                throw full;
            }
        }
    }

    private void checkFits(long more, long taken) {
        if (more > maxBytes - taken) {
            throw new MemoryLimitException("memory limit exceeded, " + more + " more bytes do not fit: " + what
                    + " has " + taken + " of at most " + maxBytes + " bytes");
        }
    }

    private void giveBack(long less) {
        bytes.addAndGet(-less);
        if (whole != null) {
            whole.giveBack(less);
        }
    }

    @Override
    public String toString() {
        return what + ": " + bytes + " of " + maxBytes + " bytes";
    }

    /** What one stream or request takes. One thread at a time takes and releases. Any thread may close. */
    public final class Charge implements AutoCloseable {
        private final AtomicLong taken = new AtomicLong();
        private volatile boolean closed;

        // How much may be used without taking more. Belongs to the thread that takes.
        private long covered = freeBytes;

        private Charge() {}

        /**
         * Takes as much as is missing for a use of {@code total} bytes.
         *
         * @throws MemoryLimitException if the budget has less left. What was taken before stays taken
         */
        public void cover(long total) {
            if (total <= covered) {
                return;
            }
            long more = (total - covered + FREE_BYTES - 1) / FREE_BYTES * FREE_BYTES;
            take(more);
            taken.addAndGet(more);
            covered += more;
            if (closed) {
                // The thread that closed may have cleared the account before this was added.
                clear();
            }
        }

        /**
         * Checks that a use of {@code total} bytes could be covered now, and takes nothing. So a body that will not
         * fit is refused before it is read, and a length that is only announced takes no memory from others.
         *
         * @param total less than 0 if it is not known
         * @throws MemoryLimitException if the budget has less left
         */
        public void expect(long total) {
            for (MemoryBudget each = MemoryBudget.this; each != null && total > covered; each = each.whole) {
                each.checkFits(total - covered, each.bytes());
            }
        }

        /** Gives back everything that was taken. */
        public void release() {
            if (covered > freeBytes) {
                covered = freeBytes;
                clear();
            }
        }

        private void clear() {
            giveBack(taken.getAndSet(0));
        }

        /** Gives back everything that was taken. What is taken later is given back at once. */
        @Override
        public void close() {
            closed = true;
            clear();
        }
    }
}
