package dev.rafthttp.internal.queue;

import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.internal.memory.MessageSize;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A message in a {@link FairQueue}. Its size is computed once, on the thread that sends or receives the message. */
public final class QueuedMessage {
    /** Heap overhead of this object, its envelope and its share of the flow. */
    private static final int OVERHEAD_BYTES = 128;

    private final Envelope envelope;
    private final SnapshotResult result;
    private final int size;

    // Guarded by the queue's lock.
    long bytes;
    boolean droppable = true;
    boolean dropped;

    @Nullable CompletableFuture<Void> backpressure;

    @Nullable QueuedMessage previous;

    @Nullable QueuedMessage next;

    public QueuedMessage(Envelope envelope) {
        this(envelope, SnapshotResult.NONE);
    }

    public QueuedMessage(Envelope envelope, SnapshotResult result) {
        long heapBytes = MessageSize.heapBytes(envelope.message());
        this.envelope = envelope;
        this.result = result;
        this.size = MessageSize.of(envelope.message(), heapBytes);
        this.bytes = heapBytes + OVERHEAD_BYTES + FrameBuffer.copiedBesideOriginal(envelope.message());
    }

    /**
     * Increases the memory charge to cover an encoded copy. Use this for messages that are copied before they are
     * written.
     */
    public QueuedMessage withEncodedCopy() {
        bytes += envelope.message().getSerializedSize();
        return this;
    }

    public Envelope envelope() {
        return envelope;
    }

    public SnapshotResult result() {
        return result;
    }

    /** Returns the {@linkplain MessageSize size} that is compared against the message size limit. */
    public int size() {
        return size;
    }

    /** Returns whether a message carries entries or a snapshot. All other messages are urgent. */
    public static boolean isBulk(Envelope envelope) {
        return Lane.inGroup(envelope.message().getType()) == Lane.MSGAPP;
    }
}
