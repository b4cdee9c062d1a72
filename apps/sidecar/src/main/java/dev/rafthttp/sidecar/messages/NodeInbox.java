package dev.rafthttp.sidecar.messages;

import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.codec.DecodedSize;
import dev.rafthttp.internal.queue.FairQueue;
import dev.rafthttp.sidecarclient.internal.NodeFrames;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Received messages that wait for one node process, in a {@link FairQueue}. So a peer or group that sends more than the node
 * reads does not delay the others, and data does not delay heartbeats. While the node keeps up, messages bypass the
 * queue.
 *
 * <p>Messages of no group are never dropped. While they fill the inbox, one more message of each stream and post may
 * wait for capacity, and that stream or post is not read. Data leaves a quarter of the inbox to urgent messages.
 *
 * <p>Groups have the same bounds again, and never hold a stream. What does not fit is dropped from a congested group.
 *
 * <p>Snapshots wait in a separate queue, which needs no bound because each one keeps its post or upload open. They go to
 * the snapshot consumer if there is one, and otherwise to the main consumer.
 *
 * <p>Any thread may put; one consumer at a time takes. Guarded by its own lock, which is not held while the consumer is
 * called, or while a stage is completed.
 */
public final class NodeInbox {
    /** As many as in a lane of the transport. Raft never has that many messages under way to one member. */
    static final int MAX_MESSAGES = 4096;

    private final int maxMessages;
    private final long maxBytes;

    private final boolean inlinesData;
    private final NodeCounters counters;
    private final Consumer<Envelope> dropped;

    /** Also has the messages that are backpressured, so that they have their turn. */
    private final FairQueue queue;

    /** Has the sources that have messages in the queue. */
    private final Map<Source, Share> shares = new HashMap<>();

    // Of no group, and admitted.
    private int messages;
    private long bytes;

    private int backpressured;
    private int messagesInGroups;
    private boolean closed;
    /** Modified under the lock. Concurrent, so that the message path can check it without the lock. */
    private final Queue<ReceivedSnapshot> snapshots = new ConcurrentLinkedQueue<>();

    private volatile Listener consumer = Listener.NONE;
    private volatile Listener snapshotConsumer = Listener.NONE;

    /** The messages of no group that stay in order among themselves. */
    private record Source(MemberId peer, boolean isData) {
        static Source of(Envelope envelope) {
            return new Source(envelope.peer(), Lane.inGroup(envelope.message().getType()) == Lane.MSGAPP);
        }

        /** The part of a bound that this source may fill. */
        long partOf(long bound) {
            return isData ? bound - bound / 4 : bound;
        }
    }

    /** What a source has in the queue: first the messages that are admitted, then those that are backpressured. */
    private static final class Share {
        private final Queue<Backpressured> backpressured = new ArrayDeque<>(0);
        private int messages;
        private long bytes;
    }

    /** @param admitted the stage for which the message's stream or post waits */
    private record Backpressured(int weight, CompletableFuture<Void> admitted) {}

    /** Takes the messages. */
    interface Listener {
        Listener NONE = () -> {};

        /** Called when the inbox has been closed, or when this consumer has been replaced. Must not block. */
        default void close() {}

        /** A message waits. Called on the thread that brought it. Must not block. */
        void signal();

        /**
         * Takes a message that has no other before it, if it can be written without waiting. Called on the thread that
         * brought it. Must not block.
         */
        default boolean takeDirectly(Envelope envelope) {
            return false;
        }
    }

    /** The messages that are taken together. */
    interface Batch {
        /** How many bytes of messages to take. The last message may exceed it. */
        int capacity();

        void add(Envelope envelope);
    }

    /**
     * @param inlinesData whether the node wants separate snapshot data inside its MsgSnap
     * @param dropped receives the messages that are lost although the node stays attached. Called without the lock
     */
    NodeInbox(int maxMessages, long maxBytes, boolean inlinesData, NodeCounters counters, Consumer<Envelope> dropped) {
        this.inlinesData = inlinesData;
        this.counters = counters;
        this.queue = new FairQueue(maxMessages, maxBytes, System::nanoTime);
        this.dropped = dropped;
        this.maxMessages = maxMessages;
        this.maxBytes = maxBytes;
    }

    /**
     * Adds a message, after the earlier ones of its peer, group and class. A message that is larger than the bound is
     * accepted when nothing else waits. Does not block.
     *
     * @param envelope has the peer whose stream or post brought the message
     * @return {@link RaftCallback#ACCEPTED} unless the message is backpressured. Otherwise a stage that is completed when
     *     there is capacity or the message is taken, on the thread that takes messages. It fails if the inbox is closed
     */
    CompletionStage<Void> put(Envelope envelope) {
        if (isOpenAndEmpty() && consumer.takeDirectly(envelope)) {
            counters.taken.increment();
            return RaftCallback.ACCEPTED;
        }
        List<Envelope> lost = new ArrayList<>();
        CompletionStage<Void> admitted = RaftCallback.ACCEPTED;
        synchronized (this) {
            if (closed) {
                return counters.discard();
            }
            if (envelope.group() == Envelope.NO_GROUP) {
                admitted = addWithBackpressure(envelope);
            } else if (queue.offer(envelope, lost)) {
                messagesInGroups += 1 - lost.size();
            } else {
                lost.add(envelope);
            }
        }
        lost.forEach(dropped);
        consumer.signal();
        return admitted;
    }

    private CompletionStage<Void> addWithBackpressure(Envelope envelope) {
        int weight = DecodedSize.weight(envelope.message());
        Source source = Source.of(envelope);
        Share share = shares.computeIfAbsent(source, any -> new Share());
        queue.add(envelope);
        if (share.backpressured.isEmpty() && hasCapacity(source, weight)) {
            count(share, 1, weight);
            return RaftCallback.ACCEPTED;
        }
        CompletableFuture<Void> admitted = new CompletableFuture<>();
        share.backpressured.add(new Backpressured(weight, admitted));
        backpressured++;
        return admitted;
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

    /** Returns whether the node wants separate snapshot data inside its MsgSnap. */
    public boolean inlinesData() {
        return inlinesData;
    }

    private void count(Share share, int more, long weight) {
        share.messages += more;
        share.bytes += weight;
        messages += more;
        bytes += weight;
    }

    private boolean hasCapacity(Source source, int weight) {
        return messages == 0 || (messages < source.partOf(maxMessages) && bytes + weight <= source.partOf(maxBytes));
    }

    /** Sets the main consumer. Call once. */
    void setConsumer(Listener listener) {
        consumer = listener;
        start(listener);
    }

    /** Sends snapshots to their own consumer, and closes the previous one. */
    void setSnapshotConsumer(Listener listener) {
        Listener previous;
        synchronized (this) {
            previous = snapshotConsumer;
            snapshotConsumer = listener;
        }
        previous.close();
        start(listener);
    }

    /** Sends snapshots to the main consumer again, unless this snapshot consumer has been replaced. */
    void removeSnapshotConsumer(Listener listener) {
        synchronized (this) {
            if (snapshotConsumer.equals(listener)) {
                snapshotConsumer = Listener.NONE;
            }
        }
        consumer.signal();
    }

    private void start(Listener listener) {
        if (isClosed()) {
            listener.close();
        } else {
            listener.signal();
        }
    }

    /** Returns whether a consumer has anything to take. */
    synchronized boolean hasWorkFor(Listener listener) {
        return (listener.equals(consumer) && !isEmpty()) || hasSnapshotFor(listener);
    }

    boolean hasSnapshotFor(Listener listener) {
        return !snapshots.isEmpty() && listener.equals(snapshotTarget());
    }

    /** Dequeues the next snapshot for a consumer, which must complete it. Returns null if there is none. */
    synchronized @Nullable ReceivedSnapshot takeSnapshot(Listener listener) {
        if (!hasSnapshotFor(listener)) {
            return null;
        }
        counters.taken.increment();
        return snapshots.remove();
    }

    /**
     * Moves messages into a batch, each in its turn, until none are left or the batch is full. Returns how many. If the
     * batch throws, these messages are in doubt.
     */
    int take(Batch batch) {
        List<Envelope> some = new ArrayList<>();
        List<CompletableFuture<Void>> admitted = new ArrayList<>();
        try {
            synchronized (this) {
                int peers = shares.size();
                poll(batch.capacity(), some, admitted);
                admitWithinShares(peers, admitted);
            }
            some.forEach(batch::add);
        } catch (RuntimeException | Error e) {
            recordInDoubt(some.size());
            throw e;
        } finally {
            // In any case, because the peers of these messages are backpressured.
            admitted.forEach(stage -> stage.complete(null));
        }
        return some.size();
    }

    private void poll(long capacity, List<Envelope> some, List<CompletableFuture<Void>> admitted) {
        for (long budget = capacity; budget > 0 && !isEmpty(); ) {
            Envelope envelope = Objects.requireNonNull(queue.poll());
            int weight = DecodedSize.weight(envelope.message());
            if (envelope.group() != Envelope.NO_GROUP) {
                messagesInGroups--;
            } else {
                onDequeue(Source.of(envelope), weight, admitted);
            }
            counters.taken.increment();
            budget -= weight + NodeFrames.overhead(envelope.group());
            some.add(envelope);
        }
    }

    /** Updates the counters for a dequeued message of no group. */
    private void onDequeue(Source source, int weight, List<CompletableFuture<Void>> admitted) {
        Share share = Objects.requireNonNull(shares.get(source));
        if (share.messages == 0) {
            // Other peers have filled the inbox. The message needs no capacity, because it leaves at once.
            admit(share, admitted);
        }
        count(share, -1, -weight);
        if (share.messages == 0 && share.backpressured.isEmpty()) {
            shares.remove(source);
        }
    }

    /**
     * Admits messages that are backpressured. A peer that already has its share of the inbox stays backpressured, so
     * that capacity is left for the others.
     *
     * @param peers how many sources share the inbox
     */
    private void admitWithinShares(long peers, List<CompletableFuture<Void>> admitted) {
        if (backpressured == 0) {
            return;
        }
        shares.forEach((source, share) -> {
            while (!share.backpressured.isEmpty()
                    && hasCapacity(source, share.backpressured.element().weight)
                    && share.messages * peers < source.partOf(maxMessages)
                    && share.bytes * peers < source.partOf(maxBytes)) {
                admit(share, admitted);
            }
        });
    }

    private void admit(Share share, List<CompletableFuture<Void>> admitted) {
        Backpressured first = share.backpressured.remove();
        backpressured--;
        count(share, 1, first.weight);
        admitted.add(first.admitted);
    }

    private synchronized boolean isOpenAndEmpty() {
        return !closed && isEmpty();
    }

    synchronized boolean isClosed() {
        return closed;
    }

    /** Returns whether no message is queued, apart from snapshots. */
    synchronized boolean isEmpty() {
        return messages + messagesInGroups + backpressured == 0;
    }

    /** Returns the number of queued messages, including snapshots. */
    synchronized int size() {
        return messages + messagesInGroups + snapshots.size();
    }

    /** Returns the size of the queued messages in bytes. */
    synchronized long bytes() {
        return bytes + queue.bytes();
    }

    /** Returns the number of messages that wait for queue space. */
    synchronized int backpressured() {
        return backpressured;
    }

    /** Counts messages that were being written when the node's connection was lost. */
    void recordInDoubt(long count) {
        counters.inDoubt.add(count);
    }

    /** Counts messages that the node has certainly not accepted, and reports them to their senders. */
    void recordRejected(List<Envelope> envelopes) {
        counters.rejected.add(envelopes.size());
        envelopes.forEach(dropped);
    }

    /** Counts a snapshot that the node has certainly not accepted. */
    void recordRejectedSnapshot() {
        counters.rejected.increment();
    }

    /** Discards all messages, fails the stages of those that wait, and closes the consumers. */
    void close() {
        List<CompletableFuture<Void>> waiting = new ArrayList<>();
        List<ReceivedSnapshot> undelivered;
        synchronized (this) {
            closed = true;
            counters.discarded.add(queue.drain().size() + (long) snapshots.size());
            shares.values().forEach(share -> share.backpressured.forEach(each -> waiting.add(each.admitted)));
            shares.clear();
            undelivered = List.copyOf(snapshots);
            snapshots.clear();
            messages = 0;
            messagesInGroups = 0;
            backpressured = 0;
            bytes = 0;
        }
        RejectedExecutionException cause = NodeCounters.detached();
        waiting.forEach(stage -> stage.completeExceptionally(cause));
        undelivered.forEach(snapshot -> snapshot.fail(cause));
        consumer.close();
        snapshotConsumer.close();
    }
}
