package dev.rafthttp.internal.peer;

import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.codec.DecodedSize;
import dev.rafthttp.internal.queue.FairQueue;
import java.lang.invoke.VarHandle;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jctools.queues.atomic.MpscUnboundedAtomicArrayQueue;
import org.jspecify.annotations.Nullable;

/**
 * The messages that wait for one lane. Bounded in number and in bytes. Urgent messages come before bulk.
 *
 * <p>Messages of no group take no lock, which keeps a sender and the lane's writer out of each other's way. Those of
 * groups have the same bounds again, in a {@link FairQueue} under its own lock.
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
final class SendQueue {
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

    /** How many messages of groups, and about how many bytes, the consumer takes while it has the lock once. */
    private static final int STAGED_MESSAGES = 128;

    private static final int STAGED_BYTES = 32 << 10;

    private final Queue<Envelope> urgent = new MpscUnboundedAtomicArrayQueue<>(CHUNK);
    private final Queue<Envelope> bulk = new MpscUnboundedAtomicArrayQueue<>(CHUNK);
    private final AtomicLong occupancy = new AtomicLong();

    /** Bulk messages that wait for space, in order. Guarded by its own lock. */
    private final Queue<Waiting> held = new ArrayDeque<>();

    /** The same for urgent ones, under the same lock. */
    private final Queue<Waiting> heldUrgent = new ArrayDeque<>();

    /** How many messages wait for space, including those that are about to be added to {@link #held}. */
    private final AtomicInteger waiting = new AtomicInteger();

    /** Guarded by its own lock. */
    private final FairQueue groups;

    private final Consumer<Envelope> evicted;

    /** The messages of groups that have not been released. */
    private final AtomicInteger groupMessages = new AtomicInteger();

    private volatile long groupBytes;

    // Owned by the consumer.
    private final Queue<Envelope> staged = new ArrayDeque<>();
    private long polled;
    private int polledOfGroups;
    private int polledWeight;
    private boolean areGroupsFirst;

    /** How many messages of no group have left the queue. Written by the consumer only. */
    private final AtomicLong left = new AtomicLong();

    private final int maxMessages;
    private final long maxBytes;
    private final int maxBulkMessages;
    private final long maxBulkBytes;

    /** A message that waits for space. */
    private record Waiting(Envelope envelope, int bytes, CompletableFuture<Void> queued) {}

    /**
     * @param maxMessages 1 to 2^20
     * @param maxBytes 1 to 2^39. A message that is larger than bulk may be counts only as much as bulk may have. So it
     *     is accepted when nothing else waits, and still leaves space for urgent messages
     * @param reserveForUrgent whether bulk leaves a quarter of the bounds free
     * @param evicted gets the messages of groups that are dropped to make space, on the offering thread
     */
    SendQueue(
            int maxMessages, long maxBytes, boolean reserveForUrgent, LongSupplier clock, Consumer<Envelope> evicted) {
        this.groups = new FairQueue(maxMessages, maxBytes, clock);
        this.evicted = evicted;
        this.maxMessages = maxMessages;
        this.maxBytes = maxBytes;
        this.maxBulkMessages =
                reserveForUrgent ? Math.max(1, maxMessages / BULK_DENOMINATOR * BULK_NUMERATOR) : maxMessages;
        this.maxBulkBytes = reserveForUrgent ? Math.max(1, maxBytes / BULK_DENOMINATOR * BULK_NUMERATOR) : maxBytes;
    }

    /** Whether a message carries data. Messages of one class, bulk or urgent, stay in order. */
    static boolean isBulk(Envelope envelope) {
        return Lane.inGroup(envelope.message().getType()) == Lane.MSGAPP;
    }

    /** Whether an offer would certainly drop nothing now. */
    boolean hasSpace(Envelope envelope, int bytes) {
        return envelope.group() == Envelope.NO_GROUP
                ? isWithinBounds(occupancy.get() + spaceOf(bytes), isBulk(envelope))
                : groupMessages.get() < maxMessages && groupBytes <= maxBytes / 4;
    }

    private boolean isWithinBounds(long word, boolean isBulk) {
        return messagesIn(word) <= (isBulk ? maxBulkMessages : maxMessages)
                && bytesIn(word) <= (isBulk ? maxBulkBytes : maxBytes);
    }

    /**
     * Adds a message, or returns false if there is no space for it.
     *
     * @param bytes its {@link DecodedSize#weight}
     */
    boolean offer(Envelope envelope, int bytes) {
        if (envelope.group() != Envelope.NO_GROUP) {
            return offerOfGroup(envelope);
        }
        boolean isBulk = isBulk(envelope);
        long space = spaceOf(bytes);
        long before;
        do {
            before = occupancy.get();
            if (!isWithinBounds(before + space, isBulk)) {
                return false;
            }
        } while (!occupancy.compareAndSet(before, before + space));
        (isBulk ? bulk : urgent).add(envelope);
        VarHandle.fullFence();
        return true;
    }

    private boolean offerOfGroup(Envelope envelope) {
        List<Envelope> dropped = new ArrayList<>();
        synchronized (groups) {
            if (!groups.offer(envelope, dropped)) {
                return false;
            }
            groupBytes = groups.bytes();
            groupMessages.addAndGet(1 - dropped.size());
        }
        dropped.forEach(evicted);
        return true;
    }

    /** The peer drops messages of these groups, so those of others should have the queue and the stream first. */
    void markCongested(MemberId peer, List<Long> congested, Lane lane) {
        synchronized (groups) {
            congested.forEach(group -> groups.markCongested(peer, group, lane));
        }
    }

    /**
     * Adds a message of no group as soon as there is space, after those of its class that already wait for space. Their
     * number is bounded by the callers: a stream is not read until its last message has been added.
     *
     * @return {@link RaftCallback#ACCEPTED} if the message has been added; otherwise a stage that is completed when it has
     *     been
     */
    CompletionStage<Void> offerWithBackpressure(Envelope envelope, int bytes) {
        if (waiting.get() == 0 && offer(envelope, bytes)) {
            return RaftCallback.ACCEPTED;
        }
        CompletableFuture<Void> queued = new CompletableFuture<>();
        // This thread first counts the message, then looks for space. The consumer first makes space, then reads the
        // count. One of the two therefore sees the other.
        waiting.incrementAndGet();
        synchronized (held) {
            (isBulk(envelope) ? held : heldUrgent).add(new Waiting(envelope, bytes, queued));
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
        for (Waiting next = from.peek(); next != null && offer(next.envelope, next.bytes); next = from.peek()) {
            from.remove();
            added.add(next.queued);
        }
    }

    /**
     * Takes the next message; null if there is none. Urgent ones of no group are first. Bulk and groups take turns at
     * being second, from one {@link #release} to the next. The message counts as queued until then.
     */
    @Nullable Envelope poll() {
        return poll(true);
    }

    /** As {@link #poll()}, but takes a message that is not urgent only if it may. */
    @Nullable Envelope poll(boolean mayTakeBulk) {
        Envelope next = urgent.poll();
        if (next == null && mayTakeBulk) {
            next = areGroupsFirst && hasStaged() ? null : bulk.poll();
            if (next == null && hasStaged()) {
                next = staged.remove();
            }
        }
        if (next == null) {
            return null;
        }
        polledWeight = DecodedSize.weight(next.message());
        if (next.group() == Envelope.NO_GROUP) {
            polled += spaceOf(polledWeight);
        } else {
            polledOfGroups++;
        }
        return next;
    }

    /** The {@link DecodedSize#weight} of the message that was polled last. */
    int polledWeight() {
        return polledWeight;
    }

    /** Whether a message of a group is ready, after taking more of them if necessary. */
    private boolean hasStaged() {
        if (staged.isEmpty() && groupMessages.get() > polledOfGroups) {
            synchronized (groups) {
                long enough = groups.bytes() - STAGED_BYTES;
                while (groups.messages() > 0 && staged.size() < STAGED_MESSAGES && groups.bytes() > enough) {
                    staged.add(Objects.requireNonNull(groups.poll()));
                }
                groupBytes = groups.bytes();
            }
        }
        return !staged.isEmpty();
    }

    /** Frees the space of the messages that were polled since the last call. */
    void release() {
        occupancy.addAndGet(-polled);
        left.setRelease(left.getPlain() + messagesIn(polled));
        polled = 0;
        if (polledOfGroups > 0) {
            groupMessages.addAndGet(-polledOfGroups);
            polledOfGroups = 0;
        }
        areGroupsFirst = !areGroupsFirst;
        if (waiting.get() > 0) {
            admit();
        }
    }

    /** Called by the consumer. */
    boolean isEmpty() {
        return urgent.isEmpty() && bulk.isEmpty() && groupMessages.get() == polledOfGroups;
    }

    int messages() {
        return messagesOfNoGroup() + groupMessages.get();
    }

    int messagesOfNoGroup() {
        return messagesIn(occupancy.get());
    }

    /** Bytes that wait. A message that is larger than bulk may be counts only as much as bulk may have. */
    long bytes() {
        return bytesIn(occupancy.get()) + groupBytes;
    }

    /** How many messages of no group have left the queue since it was made. */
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
}
