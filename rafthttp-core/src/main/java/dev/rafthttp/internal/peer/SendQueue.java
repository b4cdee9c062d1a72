package dev.rafthttp.internal.peer;

import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.codec.DecodedSize;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.lang.invoke.VarHandle;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jctools.queues.atomic.MpscUnboundedAtomicArrayQueue;
import org.jspecify.annotations.Nullable;

/**
 * Messages that wait for one consumer. Bounded in number and in bytes. Urgent messages come before bulk.
 *
 * <p>Any thread may offer. One thread at a time may poll and release. One atomic word holds the number and the bytes.
 * An offer changes it only if both stay within their bounds, so a refused message never takes space from a message that
 * another thread offers at the same time.
 *
 * <p>After an offer, the sender checks whether a thread is draining. After a drain, its thread checks whether something
 * was offered. At least one of them must see the other, or a message would be left behind. An offer therefore ends with
 * a full fence. The queue of JCTools alone does not ensure this: when it grows, it publishes with ordered stores, and a
 * later load may overtake these.
 */
public final class SendQueue {
    /**
     * Bulk may fill only three quarters of the bounds, so that no heartbeat is dropped because of a burst of bulk
     * messages.
     */
    private static final int BULK_NUMERATOR = 3;

    private static final int BULK_DENOMINATOR = 4;

    /** The upper bits of the word count messages, the lower bits count bytes. */
    private static final int COUNT_SHIFT = 40;

    private static final long BYTES_MASK = (1L << COUNT_SHIFT) - 1;

    /** Slots of each array that a queue consists of. Small, because most lanes are idle. */
    private static final int CHUNK = 64;

    private final Queue<Message> urgent = new MpscUnboundedAtomicArrayQueue<>(CHUNK);
    private final Queue<Message> bulk = new MpscUnboundedAtomicArrayQueue<>(CHUNK);
    private final AtomicLong occupancy = new AtomicLong();

    /** Bulk messages that wait for space, in order. Guarded by its own lock. */
    private final Queue<Waiting> held = new ArrayDeque<>();

    /** The same for urgent ones, under the same lock. */
    private final Queue<Waiting> heldUrgent = new ArrayDeque<>();

    /** How many messages wait for space, including those that are about to be added to {@link #held}. */
    private final AtomicInteger waiting = new AtomicInteger();

    // Owned by the consumer.
    private long polled;

    /** How many messages have left the queue. Written by the consumer only. */
    private final AtomicLong left = new AtomicLong();

    private final int maxMessages;
    private final long maxBytes;
    private final int maxBulkMessages;
    private final long maxBulkBytes;

    /** Whether a message is urgent or bulk. Messages of one class stay in order. */
    public enum MessageClass {
        URGENT,
        BULK;

        public static MessageClass of(MessageType type) {
            return type == MessageType.MsgApp || type == MessageType.MsgProp ? BULK : URGENT;
        }
    }

    /** A message that waits for space. */
    private record Waiting(Message message, int bytes, MessageClass messageClass, CompletableFuture<Void> queued) {}

    /**
     * @param maxMessages 1 to 2^20
     * @param maxBytes 1 to 2^39. A message that is larger than bulk may be counts only as much as bulk may have. So it
     *     is accepted when nothing else waits, and still leaves space for urgent messages
     * @param reserveForUrgent whether bulk leaves a quarter of the bounds free
     */
    public SendQueue(int maxMessages, long maxBytes, boolean reserveForUrgent) {
        this.maxMessages = maxMessages;
        this.maxBytes = maxBytes;
        this.maxBulkMessages =
                reserveForUrgent ? Math.max(1, maxMessages / BULK_DENOMINATOR * BULK_NUMERATOR) : maxMessages;
        this.maxBulkBytes = reserveForUrgent ? Math.max(1, maxBytes / BULK_DENOMINATOR * BULK_NUMERATOR) : maxBytes;
    }

    /**
     * Adds a message, or returns false if there is no space for it.
     *
     * @param bytes its {@link DecodedSize#weight}
     */
    public boolean offer(Message message, int bytes, MessageClass messageClass) {
        boolean isBulk = messageClass == MessageClass.BULK;
        int messageLimit = isBulk ? maxBulkMessages : maxMessages;
        long byteLimit = isBulk ? maxBulkBytes : maxBytes;
        long space = spaceOf(bytes);
        long before;
        long after;
        do {
            before = occupancy.get();
            after = before + space;
            if (messagesIn(after) > messageLimit || bytesIn(after) > byteLimit) {
                return false;
            }
        } while (!occupancy.compareAndSet(before, after));
        (isBulk ? bulk : urgent).add(message);
        VarHandle.fullFence();
        return true;
    }

    /**
     * Adds a message as soon as there is space, after the messages of its class that already wait for space. Their
     * number is bounded by the callers: a stream is not read until its last message has been added.
     *
     * @return {@link RaftCallback#TAKEN} if the message has been added; otherwise a stage that is completed when it has
     *     been
     */
    public CompletionStage<Void> offerWithBackpressure(Message message, int bytes, MessageClass messageClass) {
        if (waiting.get() == 0 && offer(message, bytes, messageClass)) {
            return RaftCallback.TAKEN;
        }
        CompletableFuture<Void> queued = new CompletableFuture<>();
        // This thread first counts the message, then looks for space. The consumer first makes space, then reads the
        // count. One of the two therefore sees the other.
        waiting.incrementAndGet();
        synchronized (held) {
            (messageClass == MessageClass.BULK ? held : heldUrgent)
                    .add(new Waiting(message, bytes, messageClass, queued));
        }
        admit();
        return queued;
    }

    /** Adds messages that wait, as long as there is space. Any thread. */
    private void admit() {
        List<CompletableFuture<Void>> added = new ArrayList<>();
        synchronized (held) {
            admit(heldUrgent, added);
            admit(held, added);
        }
        waiting.addAndGet(-added.size());
        added.forEach(queued -> queued.complete(null));
    }

    private void admit(Queue<Waiting> from, List<CompletableFuture<Void>> added) {
        for (Waiting next = from.peek();
                next != null && offer(next.message, next.bytes, next.messageClass);
                next = from.peek()) {
            from.remove();
            added.add(next.queued);
        }
    }

    /**
     * Takes the next message: the oldest urgent one, or the oldest bulk one if there is no urgent one; null if there is
     * none. Its space is not free before {@link #release}.
     */
    public @Nullable Message poll() {
        return poll(true);
    }

    /** As {@link #poll()}, but takes a bulk message only if it may. */
    @Nullable Message poll(boolean mayTakeBulk) {
        Message next = urgent.poll();
        if (next == null && mayTakeBulk) {
            next = bulk.poll();
        }
        if (next != null) {
            polled += spaceOf(DecodedSize.weight(next));
        }
        return next;
    }

    /** Frees the space of the messages that were polled since the last call. */
    public void release() {
        occupancy.addAndGet(-polled);
        left.setRelease(left.getPlain() + messagesIn(polled));
        polled = 0;
        if (waiting.get() > 0) {
            admit();
        }
    }

    public boolean isEmpty() {
        return urgent.isEmpty() && bulk.isEmpty();
    }

    public int messages() {
        return messagesIn(occupancy.get());
    }

    /** Bytes that wait. A message that is larger than bulk may be counts only as much as bulk may have. */
    public long bytes() {
        return bytesIn(occupancy.get());
    }

    /** How many messages have left the queue since it was made. */
    long left() {
        return left.getAcquire();
    }

    /** How many messages wait for space. */
    int waiting() {
        return waiting.get();
    }

    /** What a message adds to the word: one message, and its bytes. */
    private long spaceOf(int bytes) {
        return (1L << COUNT_SHIFT) + Math.min(bytes, maxBulkBytes);
    }

    private static int messagesIn(long word) {
        return (int) (word >>> COUNT_SHIFT);
    }

    private static long bytesIn(long word) {
        return word & BYTES_MASK;
    }

    @Override
    public String toString() {
        return messages() + " messages of " + bytes() + " bytes waiting, " + waiting + " more backpressured";
    }
}
