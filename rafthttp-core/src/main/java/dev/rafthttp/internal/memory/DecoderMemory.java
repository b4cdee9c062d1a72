package dev.rafthttp.internal.memory;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.internal.concurrent.Invariants;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Grants memory to the streams of one type, for messages that are being decoded or are waiting for Raft. A stream that
 * is denied memory pauses reading. Thread-safe.
 *
 * <p>A frame does not announce its total size, so a stream requests more memory while it already holds some. To prevent
 * deadlock, the streams share only a small pool, and one <i>privileged</i> stream at a time may exceed it. That stream
 * can always complete its message. The privilege then passes to the stream that has waited longest.
 */
public final class DecoderMemory {
    /**
     * The number of bytes that each message may use without a reservation. This ensures that heartbeats and votes never
     * wait for memory.
     */
    public static final int FREE_BYTES = 16 << 10;

    private final long poolBytes;

    @GuardedBy("this") private final Set<Reservation> waiting = new LinkedHashSet<>();

    @GuardedBy("this") private long pooledBytes;

    @GuardedBy("this") private @Nullable Reservation privileged;

    DecoderMemory(long budgetBytes) {
        this.poolBytes = budgetBytes / 16;
    }

    Reservation open(MemoryBudget budget, Runnable onGranted) {
        return new Reservation(budget, onGranted);
    }

    // Error Prone cannot tell that the stream belongs to this instance.
    @GuardedBy("this") @SuppressWarnings("GuardedBy")
    private boolean grant(Reservation stream) {
        if (!stream.equals(privileged)) {
            long pooled = pooledBytes - stream.granted + stream.requested;
            // Grant the request from the pool only if the space left in the pool afterward is at least as large as the
            // request. This prevents large messages from starving small ones.
            if (pooled + stream.requested <= poolBytes) {
                pooledBytes = pooled;
            } else if (privileged == null) {
                pooledBytes -= stream.granted;
                privileged = stream;
            } else {
                return false;
            }
        }
        stream.granted = stream.requested;
        return true;
    }

    /** The memory for one stream's current message. */
    public final class Reservation {
        private final MemoryBudget budget;
        private final Runnable onGranted;

        @GuardedBy("DecoderMemory.this") private long requested;

        @GuardedBy("DecoderMemory.this") private long granted;

        @GuardedBy("DecoderMemory.this") private long charged;

        @GuardedBy("DecoderMemory.this") private long inTransit;

        @GuardedBy("DecoderMemory.this") private boolean retained;

        @GuardedBy("DecoderMemory.this") private boolean closed;

        /**
         * Whether this reservation holds or has requested memory. Volatile so that small messages can skip the lock.
         */
        private volatile boolean inUse;

        private Reservation(MemoryBudget budget, Runnable onGranted) {
            this.budget = budget;
            this.onGranted = onGranted;
        }

        /**
         * Reserves memory for the current message. If the request is denied, the caller must retry when notified. It
         * must also retry periodically, because other consumers release memory without a notification.
         *
         * @param totalBytes the total size of the reservation, including bytes already reserved
         * @param copiedBytes charged in addition, until a call with 0. They are not taken from the pool, because they
         *     are needed only during a copy
         * @return whether the memory was granted
         */
        public boolean tryReserve(long totalBytes, int copiedBytes) {
            long needed = totalBytes - FREE_BYTES;
            long missing;
            synchronized (DecoderMemory.this) {
                if (charged > granted) {
                    setCharged(granted);
                }
                if (closed || needed + copiedBytes <= charged) {
                    return !closed;
                }
                inUse = true;
                if (needed > granted) {
                    requested = needed;
                    if (!grant(this)) {
                        waiting.add(this);
                        budget.recordPressure();
                        return false;
                    }
                    waiting.remove(this);
                }
                missing = granted + copiedBytes - charged;
            }
            // The two privileged streams (one per stream type) may together need the whole budget. Waiting streams can
            // still hold pool memory and block buffers, so raise the limit by that amount. Otherwise the waiting
            // streams could block the privileged ones.
            long limit = budget.maxBytes() + 2 * (poolBytes + MessageSize.HEAP_ALLOWANCE) + budget.blockBufferBytes();
            return budget.reclaim(limit - missing, 0) && tryCharge(missing, limit);
        }

        private boolean tryCharge(long bytes, long limit) {
            synchronized (DecoderMemory.this) {
                if (closed || !budget.tryCharge(bytes, limit)) {
                    return false;
                }
                charged += bytes;
                return true;
            }
        }

        @GuardedBy("DecoderMemory.this") private void setCharged(long bytes) {
            assert bytes <= granted && pooledBytes >= 0 && pooledBytes <= poolBytes
                    : Invariants.violation("a stream charges " + bytes + " of " + granted
                            + " granted bytes, and the pool has granted " + pooledBytes + " of " + poolBytes);
            budget.charge(bytes - charged);
            charged = bytes;
        }

        @GuardedBy("DecoderMemory.this") private void setInTransit(long bytes) {
            budget.addInTransit(bytes - inTransit);
            inTransit = bytes;
        }

        /**
         * Stops charging the decoded message to this reservation, because the recipient may charge it instead. It is
         * {@linkplain MemoryBudget#addInTransit in transit} until the caller calls {@link #release} or {@link #retain}.
         */
        public void beginDelivery() {
            if (inUse) {
                synchronized (DecoderMemory.this) {
                    setInTransit(charged);
                    setCharged(0);
                }
            }
        }

        /**
         * Charges the message to this reservation again. The memory remains charged until {@link #release} is called,
         * even if the stream is closed first.
         */
        public void retain() {
            synchronized (DecoderMemory.this) {
                retained = granted > 0;
                setCharged(granted);
                setInTransit(0);
            }
        }

        /** Releases the memory of the current message. */
        public void release() {
            if (!inUse) {
                return;
            }
            List<Reservation> woken = new ArrayList<>();
            synchronized (DecoderMemory.this) {
                if (equals(privileged)) {
                    privileged = null;
                } else {
                    pooledBytes -= granted;
                }
                setCharged(0);
                setInTransit(0);
                granted = 0;
                retained = false;
                inUse = false;
                waiting.remove(this);
                for (Reservation stream : waiting) {
                    if (grant(stream)) {
                        woken.add(stream);
                    }
                }
                woken.forEach(waiting::remove);
            }
            woken.forEach(stream -> stream.onGranted.run());
        }

        /**
         * Returns the number of bytes granted to this stream if other streams are waiting for memory. Returns 0 if no
         * stream is waiting, or if this stream is itself waiting.
         */
        public long contendedBytes() {
            if (!inUse) {
                return 0;
            }
            synchronized (DecoderMemory.this) {
                return waiting.isEmpty() || waiting.contains(this) ? 0 : granted;
            }
        }

        /** Denies further requests, and releases the memory unless it is retained. */
        public void close() {
            synchronized (DecoderMemory.this) {
                closed = true;
                if (retained) {
                    return;
                }
            }
            release();
        }
    }
}
