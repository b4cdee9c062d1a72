package dev.rafthttp.internal.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.concurrent.Stages;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.MessageSize;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The accepted messages of one peer and priority that wait for the node's executor. It never drops for lack of room,
 * but pauses the source. An incomplete stage holds up the whole queue.
 *
 * <p>A delivery takes a batch, and so holds the lock only to copy references. A {@code MessageQueue} in this place was
 * a quarter slower in {@code rafthttp-bench throughput --callback-executor}.
 *
 * <p>Thread-safe. State is guarded by this object's monitor, which is not held while calling other code.
 */
final class PeerQueue implements CallbackScheduler.Source {
    private final Dispatcher.Context context;
    private final MemoryBudget budget;
    private final Dispatcher.Handler handler;
    private final Consumer<CallbackScheduler.Source> scheduler;

    @GuardedBy("this") private final Deque<Item> items = new ArrayDeque<>();

    // These include the batch that is being delivered.
    @GuardedBy("this") private int messages;

    @GuardedBy("this") private long bytes;

    /** Whether this queue waits for the executor or a stage, or is being delivered. */
    @GuardedBy("this") private boolean isClaimed;

    private volatile boolean closed;

    /**
     * @param bytes the memory that is charged for it
     * @param backpressure present if the message did not fit. Its source then remains charged for it, and waits
     */
    private record Item(
            Envelope envelope, long bytes, @Nullable CompletableFuture<Void> backpressure) {}

    /** @param scheduler arranges for one call of {@link #deliver} */
    PeerQueue(Dispatcher.Context context, Dispatcher.Handler handler, Consumer<CallbackScheduler.Source> scheduler) {
        this.context = context;
        this.budget = context.budget();
        this.handler = handler;
        this.scheduler = scheduler;
    }

    /** Adds a message, and returns a stage that completes when its source may continue. */
    CompletionStage<Void> add(Envelope envelope) {
        long size = MessageSize.heapBytes(envelope.message());
        Item item;
        boolean wasClaimed;
        synchronized (this) {
            item = messages < context.queueMessages() && fits(size)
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
            scheduler.accept(this);
        }
        return item.backpressure == null ? RaftCallback.ACCEPTED : item.backpressure;
    }

    @GuardedBy("this") private boolean fits(long size) {
        return bytes + size <= Math.min(context.queueBytes(), budget.maxBytes() / 16 / budget.peers());
    }

    @Override
    public void deliver(BooleanSupplier onDelivered) {
        List<Item> batch = take(CallbackScheduler.BATCH_MESSAGES);
        int delivered = 0;
        CompletionStage<Void> accepted = RaftCallback.ACCEPTED;
        try {
            while (delivered < batch.size() && !closed) {
                accepted = handler.process(batch.get(delivered++).envelope());
                if (!onDelivered.getAsBoolean() || !Stages.isDone(accepted)) {
                    break;
                }
            }
        } finally {
            finish(batch, delivered);
            if (Stages.isDone(accepted)) {
                release();
            } else {
                accepted.whenComplete((done, failure) -> release());
            }
        }
    }

    /** Removes the oldest messages. They count toward the limits until they are freed. */
    private synchronized List<Item> take(int max) {
        List<Item> batch = new ArrayList<>(Math.min(max, items.size()));
        while (batch.size() < max && !items.isEmpty()) {
            batch.add(items.remove());
        }
        return batch;
    }

    /** Frees the first {@code delivered} messages of a batch, and returns the others to the front of the queue. */
    private void finish(List<Item> batch, int delivered) {
        synchronized (this) {
            for (int i = batch.size() - 1; i >= delivered; i--) {
                items.addFirst(batch.get(i));
            }
        }
        free(batch.subList(0, delivered));
        CompletableFuture<Void> admitted = admitLast();
        if (admitted != null) {
            admitted.complete(null);
        }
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

    /**
     * Charges the message that has paused the source if it fits by now, and returns the stage to complete. A sidecar's
     * session also carries heartbeats, so it must not stay paused until the whole queue is delivered.
     */
    private synchronized @Nullable CompletableFuture<Void> admitLast() {
        Item last = items.peekLast();
        if (last == null || last.backpressure == null || messages > context.queueMessages()) {
            return null;
        }
        long size = MessageSize.heapBytes(last.envelope.message());
        if (!fits(size)) {
            return null;
        }
        items.removeLast();
        items.add(new Item(last.envelope, size, null));
        bytes += size;
        budget.charge(size);
        return last.backpressure;
    }

    /** Schedules another delivery if there are messages. Otherwise the next message does. */
    private void release() {
        synchronized (this) {
            isClaimed = !items.isEmpty();
            if (!isClaimed) {
                return;
            }
        }
        scheduler.accept(this);
    }

    /** Drops all queued and later messages. Idempotent. */
    void close() {
        closed = true;
        List<Item> dropped = take(Integer.MAX_VALUE);
        dropped.forEach(item -> handler.dropped(item.envelope, DropReason.CLOSED));
        free(dropped);
    }
}
