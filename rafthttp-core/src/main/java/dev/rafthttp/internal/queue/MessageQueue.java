package dev.rafthttp.internal.queue;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.concurrent.Invariants;
import dev.rafthttp.internal.concurrent.Stages;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.MemoryBudget.Usage;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Queues messages for one consumer in {@linkplain FairQueue fair order}, and charges them to the {@link MemoryBudget}
 * until they are written.
 *
 * <p>Each message is charged before the budget is enforced. When the budget is exceeded, either the new message or
 * older messages in any queue may therefore be dropped.
 *
 * <p>Thread-safe. All state is guarded by the queue's monitor. The monitor is not held while enforcing the budget,
 * calling a listener or completing a stage.
 */
public final class MessageQueue implements MemoryBudget.Reclaimable {
    /**
     * A consumer that makes no progress for this long is considered stalled. The timeout is short, so that a stall is
     * detected before many socket buffers fill up.
     */
    private static final long STALL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /**
     * Backpressure is applied when a flow exceeds this size. The limit is high enough that the source can read one
     * large message while earlier messages are being written.
     */
    private static final long WINDOW_BYTES = 4 << 20;

    /** A flow may always buffer this many bytes without backpressure, so that heartbeats are not delayed. */
    private static final long MIN_WINDOW_BYTES = 16 << 10;

    private final MemoryBudget budget;
    private final int maxFlowMessages;
    private final LongSupplier clock;
    private final BiConsumer<QueuedMessage, DropReason> onDrop;

    @GuardedBy("this") private final FairQueue queue;

    @GuardedBy("this") private final List<Dequeued> inFlight = new ArrayList<>(1);

    /** A copy of the queued message count that can be read without the lock. */
    private final AtomicInteger messages = new AtomicInteger();

    /** What this queue has charged to the budget, for queued and dequeued messages. */
    @GuardedBy("this") private long chargedBytes;

    @GuardedBy("this") private long losslessBytes;

    @GuardedBy("this") private int pausedSources;

    private volatile long progressNanos;
    private volatile long pauseEndNanos;

    @GuardedBy("this") private long resets;

    @GuardedBy("this") private boolean registered;
    /** Why new messages are dropped, or null while they are accepted. */
    @GuardedBy("this") private @Nullable DropReason rejection;

    /**
     * Creates an empty queue.
     *
     * @param maxFlowMessages the maximum number of queued messages per peer and group. Bulk and urgent messages are
     *     counted separately
     * @param onDrop called for each message that is rejected or dropped. It may be called on any thread and must not
     *     block
     */
    public MessageQueue(
            MemoryBudget budget,
            int maxFlowMessages,
            LongSupplier clock,
            BiConsumer<QueuedMessage, DropReason> onDrop) {
        this.budget = budget;
        this.maxFlowMessages = maxFlowMessages;
        this.clock = clock;
        this.onDrop = onDrop;
        this.queue = new FairQueue(clock);
        this.pauseEndNanos = clock.getAsLong();
    }

    /** Adds a message. Returns false if the message was dropped, in which case the drop has already been reported. */
    public boolean offer(QueuedMessage message) {
        DropReason reason;
        synchronized (this) {
            reason = rejection;
            if (reason == null && queue.offer(message, maxFlowMessages)) {
                added(message);
            } else if (reason == null) {
                reason = DropReason.QUEUE_FULL;
            }
        }
        if (reason != null) {
            onDrop.accept(message, reason);
            return false;
        }
        return !budget.enforce(message.bytes) || !isDropped(message);
    }

    private synchronized boolean isDropped(QueuedMessage message) {
        return message.dropped;
    }

    /**
     * Adds a message, and applies backpressure if its flow is full. The message is dropped only under memory pressure.
     *
     * @return a stage that completes when the source may continue, because the message has been written or dropped
     */
    public CompletionStage<Void> put(QueuedMessage message) {
        CompletionStage<Void> stage = add(message);
        budget.enforce(message.bytes);
        return stage;
    }

    /**
     * Adds a message like {@link #put}, but never drops it for lack of memory. Instead, backpressure is applied earlier
     * when memory is low. A message that causes backpressure is not charged to this queue, so the source must account
     * for its memory.
     */
    public CompletionStage<Void> putLossless(QueuedMessage message) {
        message.droppable = false;
        return put(message);
    }

    private CompletionStage<Void> add(QueuedMessage message) {
        DropReason reason;
        synchronized (this) {
            reason = rejection;
            if (reason == null) {
                Flow flow = queue.flowOf(message.envelope());
                if (isFull(flow, message)) {
                    message.backpressure = new CompletableFuture<>();
                    if (!message.droppable) {
                        message.bytes = 0;
                    }
                    pausedSources++;
                }
                queue.add(flow, message);
                added(message);
                return message.backpressure == null ? RaftCallback.ACCEPTED : message.backpressure;
            }
        }
        onDrop.accept(message, reason);
        return RaftCallback.ACCEPTED;
    }

    @GuardedBy("this") private boolean isFull(Flow flow, QueuedMessage message) {
        boolean isMemoryShort = !message.droppable && losslessBytes + message.bytes > budget.maxBytes() / 8;
        long window = isMemoryShort ? MIN_WINDOW_BYTES : Math.min(WINDOW_BYTES, budget.maxBytes() / 8);
        return flow.messages() >= maxFlowMessages || flow.bytes() + message.bytes > window;
    }

    @GuardedBy("this") private void added(QueuedMessage message) {
        if (!registered) {
            // Register with the budget only on first use, so that a queue that is never used does not have to be closed
            // to unregister it.
            registered = true;
            budget.register(this);
        }
        if (queue.messages() == 1 && inFlight.isEmpty()) {
            recordProgress();
        }
        charge(message.bytes);
        losslessBytes += message.droppable ? 0 : message.bytes;
        messages.setRelease(queue.messages());
    }

    /** Charges the budget, after a change of the queue or of the dequeued messages. Negative bytes are released. */
    @GuardedBy("this") private void charge(long bytes) {
        budget.charge(bytes);
        chargedBytes += bytes;
        assert chargedBytes == heldBytes() && losslessBytes >= 0 && pausedSources >= 0
                : Invariants.violation("a queue holds " + heldBytes() + " bytes, but has charged " + chargedBytes + " ("
                        + losslessBytes + " lossless, " + pausedSources + " paused sources)");
    }

    @GuardedBy("this") private long heldBytes() {
        long bytes = queue.bytes();
        for (Dequeued dequeued : inFlight) {
            bytes += dequeued.bytes;
        }
        return bytes;
    }

    /** Returns whether no message is queued, and all dequeued ones have been released. */
    public synchronized boolean isSettled() {
        return queue.messages() == 0 && inFlight.isEmpty();
    }

    /**
     * Updates the counters for messages that were removed from the queue, and returns the number of bytes charged for
     * them.
     */
    @GuardedBy("this") private long removed(List<QueuedMessage> removed) {
        long bytes = 0;
        for (QueuedMessage message : removed) {
            bytes += message.bytes;
            losslessBytes -= message.droppable ? 0 : message.bytes;
            pausedSources -= message.backpressure == null ? 0 : 1;
        }
        messages.setRelease(queue.messages());
        return bytes;
    }

    /**
     * Dequeues messages until their total size reaches {@code targetBytes}. A message that exceeds this size is
     * returned alone.
     *
     * @param bulk false to dequeue only urgent messages
     * @param abort called to abort the write when its memory is reclaimed, or null if the write cannot be
     *     aborted. Must not block
     * @return the messages, or null if no message is ready
     */
    public synchronized @Nullable Dequeued poll(int targetBytes, boolean bulk, @Nullable Consumer<Throwable> abort) {
        QueuedMessage next = queue.poll(Integer.MAX_VALUE, bulk);
        if (next == null) {
            return null;
        }
        Dequeued dequeued = new Dequeued(abort);
        for (long left = targetBytes; next != null; next = left > 0 ? queue.poll(targetBytes, bulk) : null) {
            dequeued.add(next);
            left -= (long) next.size() + FairQueue.FRAME_BYTES;
        }
        dequeued.bytes = removed(dequeued.messages);
        inFlight.add(dequeued);
        recordProgress();
        return dequeued;
    }

    /** Dequeues one message that was {@linkplain #offer offered}, and releases its memory at once. */
    public synchronized @Nullable Envelope take() {
        QueuedMessage next = queue.poll(Integer.MAX_VALUE, true);
        if (next == null) {
            return null;
        }
        messages.setRelease(queue.messages());
        charge(-next.bytes);
        return next.envelope();
    }

    /**
     * Messages that were dequeued together, owned by the consumer. The messages remain charged to the memory budget
     * until they are released.
     */
    public final class Dequeued {
        private final @Nullable Consumer<Throwable> abort;
        private final List<CompletableFuture<Void>> backpressure = new ArrayList<>();
        private List<QueuedMessage> messages = new ArrayList<>();

        private long bytes;
        private long inTransitBytes;

        private int count;
        private long size;

        private Dequeued(@Nullable Consumer<Throwable> abort) {
            this.abort = abort;
        }

        private void add(QueuedMessage message) {
            messages.add(message);
            count++;
            size += message.size();
            if (message.backpressure != null) {
                backpressure.add(message.backpressure);
            }
        }

        public int count() {
            return count;
        }

        /** Returns the total {@linkplain QueuedMessage#size size} of the messages. */
        public long size() {
            return size;
        }

        /**
         * Returns the messages and clears the reference, so that they can be garbage collected as soon as they
         * are encoded.
         */
        public List<QueuedMessage> takeMessages() {
            List<QueuedMessage> taken = messages;
            messages = List.of();
            return taken;
        }

        /**
         * Releases the memory and resumes the sources that are waiting for these messages. Idempotent and thread-safe.
         */
        public void release() {
            release(false);
        }

        /** @param isInUse whether the consumer still refers to the messages, and has yet to release them */
        private void release(boolean isInUse) {
            synchronized (MessageQueue.this) {
                if (!isInUse && inTransitBytes > 0) {
                    budget.addInTransit(-inTransitBytes);
                    inTransitBytes = 0;
                }
                if (!inFlight.remove(this)) {
                    return;
                }
                if (isInUse) {
                    inTransitBytes = bytes;
                    budget.addInTransit(bytes);
                }
                charge(-bytes);
            }
            backpressure.forEach(stage -> stage.complete(null));
        }
    }

    /** Records that the consumer is not stalled, for example because it has written part of a message. */
    public void recordProgress() {
        progressNanos = clock.getAsLong();
    }

    /** Records that the consumer deliberately waits for this long, which is not a stall. */
    public void recordPause(long nanos) {
        pauseEndNanos = clock.getAsLong() + nanos;
    }

    @Override
    public synchronized Usage usage() {
        long kept = losslessBytes + Math.min(queue.urgentBytes(), budget.urgentBytesPerQueue());
        long queuedBytes = Math.max(0, queue.bytes() - kept);
        long inFlightBytes = 0;
        for (Dequeued dequeued : inFlight) {
            inFlightBytes += dequeued.abort == null ? 0 : dequeued.bytes;
        }
        long now = clock.getAsLong();
        long idleNanos = Math.min(now - progressNanos, now - pauseEndNanos);
        long stalledMillis = idleNanos > STALL_NANOS ? TimeUnit.NANOSECONDS.toMillis(idleNanos) : 0;
        return queuedBytes == 0 && inFlightBytes == 0
                ? Usage.NONE
                : new Usage(queuedBytes, inFlightBytes, stalledMillis);
    }

    @Override
    public void dropQueued(long bytes) {
        report(remove(all -> all.drop(bytes, budget.urgentBytesPerQueue())), DropReason.MEMORY_LIMIT, null);
    }

    @Override
    public void abortWrites() {
        List<Dequeued> writes;
        synchronized (this) {
            writes = List.copyOf(inFlight);
        }
        for (Dequeued dequeued : writes) {
            if (dequeued.abort != null) {
                dequeued.abort.accept(new MemoryLimitException(
                        "memory limit exceeded while the peer was not reading (" + budget + ")"));
                dequeued.release(true);
            }
        }
    }

    /** Drops the messages that are added from now on for this reason, or accepts them again if it is null. */
    public synchronized void reject(@Nullable DropReason reason) {
        assert rejection != DropReason.CLOSED || reason == DropReason.CLOSED
                : Invariants.violation("a closed queue is reopened");
        resets += rejection == reason ? 0 : 1;
        rejection = reason;
    }

    /** Drops the queued messages of the groups whose flows are {@linkplain #hold held}, as if these were full. */
    public void dropHeldGroups() {
        report(
                remove(all -> all.drain(flow -> flow.held && flow.key.group() != Envelope.NO_GROUP)),
                DropReason.QUEUE_FULL,
                null);
    }

    /** Drops all queued messages. */
    public void clear(DropReason reason) {
        synchronized (this) {
            resets++;
        }
        report(remove(FairQueue::drain), reason, null);
    }

    /**
     * Drops all queued messages like {@link #clear}, but passes them to {@code dropped} instead of reporting them.
     *
     * @return the action that resumes their sources, which the caller must run
     */
    public Runnable discard(Consumer<QueuedMessage> dropped) {
        synchronized (this) {
            resets++;
        }
        List<QueuedMessage> removed = remove(FairQueue::drain);
        removed.forEach(dropped);
        return () -> removed.forEach(message -> resumeSource(message, null));
    }

    /** Returns how often the queue has been emptied, or has begun or ceased to reject messages. */
    public synchronized long resets() {
        return resets;
    }

    /**
     * Drops all queued messages and rejects new ones. The consumer must still release what it has dequeued.
     *
     * @param failure the exception with which pending backpressure stages fail, or null to complete them normally
     */
    public void close(@Nullable Throwable failure) {
        reject(DropReason.CLOSED);
        budget.unregister(this);
        report(remove(FairQueue::drain), DropReason.CLOSED, failure);
    }

    private synchronized List<QueuedMessage> remove(Function<FairQueue, List<QueuedMessage>> selection) {
        List<QueuedMessage> dropped = selection.apply(queue);
        dropped.forEach(message -> message.dropped = true);
        charge(-removed(dropped));
        return dropped;
    }

    private void report(List<QueuedMessage> dropped, DropReason reason, @Nullable Throwable failure) {
        for (QueuedMessage message : dropped) {
            onDrop.accept(message, reason);
            resumeSource(message, failure);
        }
    }

    private static void resumeSource(QueuedMessage message, @Nullable Throwable failure) {
        if (message.backpressure != null) {
            Stages.complete(message.backpressure, failure);
        }
    }

    /** Demotes groups whose messages the peer is dropping, so that other groups are served first. */
    public synchronized void markStalled(MemberId peer, List<Long> groups, Lane lane) {
        groups.forEach(group -> queue.markStalled(new Flow.Key(peer.value(), group, lane == Lane.MSGAPP)));
    }

    /** Returns whether the envelope's flow exists and satisfies the condition. */
    public synchronized boolean hasFlow(Envelope envelope, Predicate<Flow> condition) {
        Flow flow = queue.find(Flow.Key.of(envelope));
        return flow != null && condition.test(flow);
    }

    /** Returns whether a message of the peer is queued. Visits every flow. */
    public synchronized boolean hasMessagesOf(MemberId peer) {
        return queue.hasMessagesOf(peer.value());
    }

    /** Suspends delivery from the envelope's flow; see {@link FairQueue#hold}. */
    public synchronized Flow hold(Envelope envelope) {
        return queue.hold(envelope);
    }

    /** Resumes a held flow, and returns whether it has messages. */
    public synchronized boolean resume(Flow flow) {
        queue.resume(flow);
        recordProgress();
        return flow.isReady();
    }

    /** Returns the number of queued messages, excluding dequeued ones. */
    public int messages() {
        return messages.get();
    }

    /** Returns the memory that is charged for the queued messages. */
    public synchronized long bytes() {
        return queue.bytes();
    }

    /** Returns the number of queued messages whose source is paused. */
    public synchronized int pausedSources() {
        return pausedSources;
    }
}
