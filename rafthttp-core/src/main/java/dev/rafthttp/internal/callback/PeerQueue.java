package dev.rafthttp.internal.callback;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.Envelope;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.MessageSize;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The accepted messages of one peer and priority that wait for the node's executor. It never drops for lack of room,
 * but pauses the source.
 *
 * <p>The consumer takes a batch, and then returns it with {@link #finish}. It holds the lock only to copy references. A
 * {@code MessageQueue} in this place was a quarter slower in {@code rafthttp-bench throughput --callback-executor}.
 *
 * <p>Thread-safe. State is guarded by this object's monitor, which is not held while calling other code.
 */
final class PeerQueue {
    private static final int BATCH_MESSAGES = 256;

    /** The byte limit, which is lower if all queues together would exceed an eighth of the memory budget. */
    private static final long MAX_BYTES = 4 << 20;

    private final MemoryBudget budget;
    private final int maxMessages;
    private final Consumer<PeerQueue> onReady;
    private final Consumer<Envelope> onDrop;

    @GuardedBy("this") private final Deque<Item> items = new ArrayDeque<>();

    // These include the batch that the consumer has taken.
    @GuardedBy("this") private int messages;

    @GuardedBy("this") private long bytes;

    /** Whether the consumer has been notified, and has not found the queue empty since. */
    @GuardedBy("this") private boolean isClaimed;

    private volatile boolean closed;

    /**
     * @param bytes the memory that is charged for it
     * @param backpressure present if the message did not fit. Its source then remains charged for it, and waits
     */
    record Item(Envelope envelope, long bytes, @Nullable CompletableFuture<Void> backpressure) {}

    /**
     * @param onReady notifies the consumer, which must then call {@link #take}, {@link #finish} and {@link #release}
     */
    PeerQueue(MemoryBudget budget, int maxMessages, Consumer<PeerQueue> onReady, Consumer<Envelope> onDrop) {
        this.budget = budget;
        this.maxMessages = maxMessages;
        this.onReady = onReady;
        this.onDrop = onDrop;
    }

    /** Adds a message, and returns a stage that completes when its source may continue. */
    CompletionStage<Void> add(Envelope envelope) {
        long size = MessageSize.heapBytes(envelope.message());
        long maxBytes = Math.min(MAX_BYTES, budget.maxBytes() / 16 / budget.peers());
        Item item;
        boolean wasClaimed;
        synchronized (this) {
            item = messages < maxMessages && bytes + size <= maxBytes
                    ? new Item(envelope, size, null)
                    : new Item(envelope, 0, new CompletableFuture<>());
            items.add(item);
            messages++;
            bytes += item.bytes;
            budget.charge(item.bytes);
            wasClaimed = isClaimed;
            isClaimed = true;
        }
        if (closed) {
            close();
        } else if (!wasClaimed) {
            onReady.accept(this);
        }
        return item.backpressure == null ? RaftCallback.ACCEPTED : item.backpressure;
    }

    /** Removes the oldest messages. They count toward the limits until {@link #finish}. */
    List<Item> take() {
        return take(BATCH_MESSAGES);
    }

    private synchronized List<Item> take(int max) {
        List<Item> batch = new ArrayList<>(Math.min(max, items.size()));
        while (batch.size() < max && !items.isEmpty()) {
            batch.add(items.remove());
        }
        return batch;
    }

    /** Frees the first {@code delivered} messages of a batch, and returns the others to the front of the queue. */
    void finish(List<Item> batch, int delivered) {
        synchronized (this) {
            for (int i = batch.size() - 1; i >= delivered; i--) {
                items.addFirst(batch.get(i));
            }
        }
        free(batch.subList(0, delivered));
        if (closed) {
            close();
        }
    }

    private void free(List<Item> ended) {
        long freed = 0;
        for (Item item : ended) {
            freed += item.bytes;
        }
        synchronized (this) {
            messages -= ended.size();
            bytes -= freed;
        }
        budget.release(freed);
        for (Item item : ended) {
            if (item.backpressure != null) {
                item.backpressure.complete(null);
            }
        }
    }

    /** Ends the consumer's claim. It is notified again as soon as there is a message. */
    void release() {
        synchronized (this) {
            isClaimed = !items.isEmpty();
            if (!isClaimed) {
                return;
            }
        }
        onReady.accept(this);
    }

    boolean isClosed() {
        return closed;
    }

    /** Drops all queued and later messages. Idempotent. */
    void close() {
        closed = true;
        List<Item> dropped = take(Integer.MAX_VALUE);
        dropped.forEach(item -> onDrop.accept(item.envelope));
        free(dropped);
    }
}
