package dev.rafthttp.internal.memory;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Limits the total size of the received snapshots that a node has in memory. Reservations are granted in order of
 * arrival. One that exceeds the total is granted when nothing else is reserved. Thread-safe.
 *
 * <p>The total is separate from the {@link MemoryBudget}, so that a snapshot never causes a message to be dropped.
 */
public final class SnapshotMemory {
    /** Together with a full budget, this leaves a quarter of the heap to the node. */
    public static final long DEFAULT_BYTES = MemoryBudget.ofProcess().maxBytes() / 2;

    private final long maxBytes;

    @GuardedBy("this") private final Queue<Reservation> waiting = new ArrayDeque<>();

    @GuardedBy("this") private long reservedBytes;

    public SnapshotMemory(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Requests memory without blocking. A request for no bytes is granted at once. */
    public Reservation reserve(long bytes) {
        Reservation reservation = new Reservation(Math.min(bytes, maxBytes));
        if (bytes == 0) {
            reservation.granted.complete(null);
        } else {
            synchronized (this) {
                waiting.add(reservation);
            }
            grant();
        }
        return reservation;
    }

    private void grant() {
        List<Reservation> granted = new ArrayList<>();
        synchronized (this) {
            while (!waiting.isEmpty() && waiting.element().bytes <= maxBytes - reservedBytes) {
                Reservation next = waiting.remove();
                reservedBytes += next.bytes;
                granted.add(next);
            }
        }
        granted.forEach(reservation -> reservation.granted.complete(null));
    }

    /** The memory for one snapshot. */
    public final class Reservation {
        private final long bytes;
        private final CompletableFuture<Void> granted = new CompletableFuture<>();

        @GuardedBy("SnapshotMemory.this") private boolean isReleased;

        private Reservation(long bytes) {
            this.bytes = bytes;
        }

        /** Returns a stage that completes when the data may be read, possibly on the thread of another release. */
        public CompletionStage<Void> granted() {
            return granted;
        }

        /** Returns the memory, or withdraws the request. Idempotent. */
        public void release() {
            synchronized (SnapshotMemory.this) {
                if (!isReleased && !waiting.remove(this)) {
                    reservedBytes -= bytes;
                }
                isReleased = true;
            }
            grant();
        }
    }
}
