package dev.rafthttp.sidecar.messages;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.queue.MessageQueue;
import dev.rafthttp.internal.queue.QueuedMessage;
import dev.rafthttp.internal.util.RateLimitedLogger;
import dev.rafthttp.raftpb.MessageType;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Queues received messages for one node process. Thread-safe, but only one consumer may dequeue at a time.
 *
 * <p>When the node is slow, the behavior depends on the message:
 *
 * <ul>
 *   <li>A group message is dropped if it does not fit, because its stream is shared and must not pause.
 *   <li>A proposal applies backpressure, but the transport keeps reading its stream. Proposals are therefore dropped
 *       if the memory budget is exhausted.
 *   <li>Any other message pauses its stream or request, and is never dropped.
 *   <li>A snapshot waits in a separate queue. That queue needs no limit, because each snapshot keeps its request open.
 *       Snapshots go to the snapshot consumer if there is one, and otherwise to the main consumer.
 * </ul>
 */
public final class NodeInbox {
    /**
     * The maximum number of queued messages for each combination of peer, group and message class. The transport's
     * queues have the same limit.
     */
    static final int MAX_MESSAGES = 4096;

    private final RateLimitedLogger dropLog = new RateLimitedLogger(NodeInbox.class);
    private final boolean inlinesData;
    private final NodeCounters counters;
    private final Consumer<Envelope> onLoss;
    private final MessageQueue messages;

    // Modified while holding the lock. The lock is released before calling a consumer or completing a stage.
    private final Queue<ReceivedSnapshot> snapshots = new ConcurrentLinkedQueue<>();
    private volatile boolean closed;
    private volatile Listener consumer = Listener.NONE;
    private volatile Listener snapshotConsumer = Listener.NONE;

    /** A consumer of the inbox. Its methods may be called on any thread, and must not block. */
    interface Listener {
        Listener NONE = () -> {};

        /** Called when a message or snapshot is available. */
        void signal();

        /** Called when the inbox is closed, or this consumer is replaced. */
        default void end() {}
    }

    /**
     * @param inlinesData whether to embed separately sent snapshot data in the MsgSnap
     * @param onLoss notifies the sender of a message that is lost while the node remains attached
     */
    NodeInbox(
            int maxMessages,
            MemoryBudget budget,
            boolean inlinesData,
            NodeCounters counters,
            Consumer<Envelope> onLoss) {
        this.inlinesData = inlinesData;
        this.counters = counters;
        this.onLoss = onLoss;
        this.messages = new MessageQueue(budget, maxMessages, System::nanoTime, this::dropped);
    }

    private void dropped(Envelope envelope, DropReason reason) {
        if (reason == DropReason.CLOSED) {
            counters.discarded.increment();
        } else if (envelope.group() != Envelope.NO_GROUP) {
            onLoss.accept(envelope);
        } else {
            counters.discarded.increment();
            dropLog.warn(
                    "dropped a proposal from peer {}: the node is not keeping up and the memory budget is exhausted",
                    envelope.peer());
        }
    }

    /**
     * Queues a message without blocking.
     *
     * @return a stage that completes when the sender may continue, or fails if the inbox is closed first
     */
    CompletionStage<Void> put(Envelope envelope) {
        if (closed) {
            return counters.discard();
        }
        QueuedMessage message = new QueuedMessage(envelope);
        CompletionStage<Void> backpressure = RaftCallback.ACCEPTED;
        if (envelope.group() != Envelope.NO_GROUP) {
            messages.offer(message);
        } else if (envelope.message().getType() == MessageType.MsgProp) {
            backpressure = messages.put(message);
        } else {
            backpressure = messages.putLossless(message);
        }
        consumer.signal();
        return backpressure;
    }

    /** Queues a snapshot, or fails it if the inbox is closed. */
    void put(ReceivedSnapshot snapshot) {
        boolean isQueued;
        synchronized (this) {
            isQueued = !closed && snapshots.add(snapshot);
        }
        if (isQueued) {
            snapshotTarget().signal();
        } else {
            counters.discarded.increment();
            snapshot.fail(NodeCounters.detached());
        }
    }

    private Listener snapshotTarget() {
        Listener separate = snapshotConsumer;
        return separate.equals(Listener.NONE) ? consumer : separate;
    }

    /** Returns whether the node asked for separately sent snapshot data to be embedded in the MsgSnap. */
    public boolean inlinesData() {
        return inlinesData;
    }

    /** Sets the main consumer. Call once. */
    void setConsumer(Listener listener) {
        consumer = listener;
        start(listener);
    }

    /** Sets a dedicated consumer for snapshots, and closes the previous one. */
    void setSnapshotConsumer(Listener listener) {
        Listener previous;
        synchronized (this) {
            previous = snapshotConsumer;
            snapshotConsumer = listener;
        }
        previous.end();
        start(listener);
    }

    /** Routes snapshots back to the main consumer, unless the given listener has already been replaced. */
    void removeSnapshotConsumer(Listener listener) {
        synchronized (this) {
            if (snapshotConsumer.equals(listener)) {
                snapshotConsumer = Listener.NONE;
            }
        }
        consumer.signal();
    }

    private void start(Listener listener) {
        if (closed) {
            listener.end();
        } else {
            listener.signal();
        }
    }

    /** Returns whether a consumer has anything to dequeue. */
    boolean hasWorkFor(Listener listener) {
        return (listener.equals(consumer) && !messages.isEmpty()) || hasSnapshotFor(listener);
    }

    boolean hasSnapshotFor(Listener listener) {
        return !snapshots.isEmpty() && listener.equals(snapshotTarget());
    }

    /**
     * Dequeues the next snapshot, or returns null if there is none. The consumer must complete the snapshot's delivery.
     */
    synchronized @Nullable ReceivedSnapshot takeSnapshot(Listener listener) {
        if (!hasSnapshotFor(listener)) {
            return null;
        }
        counters.taken.increment();
        return snapshots.remove();
    }

    /**
     * Dequeues about as many messages as fit in one write. A message that exceeds this size is returned in its own
     * batch. The consumer must release the batch once the write has succeeded or failed.
     *
     * @return the batch, or null if the inbox is empty
     */
    MessageQueue.@Nullable Batch poll() {
        MessageQueue.Batch batch = messages.poll(FrameBuffer.BATCH_BYTES, true, null);
        if (batch != null) {
            counters.taken.add(batch.count());
        }
        return batch;
    }

    /**
     * Records that the node is still reading, so that it is not considered stalled while a large batch is being
     * written.
     */
    void recordProgress() {
        messages.recordProgress();
    }

    boolean isClosed() {
        return closed;
    }

    /** Returns the number of queued messages and snapshots, excluding messages that are waiting for queue space. */
    int size() {
        return Math.max(0, messages.messages() - backpressured()) + snapshots.size();
    }

    /** Returns the number of queued messages whose stream or request is paused. */
    int backpressured() {
        return messages.pausedSources();
    }

    /** Counts messages that were being written when the node's connection was lost. */
    void recordInDoubt(long count) {
        counters.inDoubt.add(count);
    }

    /** Counts messages that the node rejected, and notifies their senders. */
    void recordRejected(List<Envelope> envelopes) {
        counters.rejected.add(envelopes.size());
        envelopes.forEach(onLoss);
    }

    /** Counts a snapshot that the node rejected. */
    void recordRejectedSnapshot() {
        counters.rejected.increment();
    }

    /** Discards all queued messages and snapshots, fails their pending stages, and closes the consumers. */
    void close() {
        List<ReceivedSnapshot> undelivered;
        synchronized (this) {
            closed = true;
            undelivered = List.copyOf(snapshots);
            snapshots.clear();
        }
        RejectedExecutionException cause = NodeCounters.detached();
        messages.close(cause);
        counters.discarded.add(undelivered.size());
        undelivered.forEach(snapshot -> snapshot.fail(cause));
        consumer.end();
        snapshotConsumer.end();
    }
}
