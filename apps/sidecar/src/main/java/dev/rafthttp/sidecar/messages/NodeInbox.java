package dev.rafthttp.sidecar.messages;

import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.sidecarclient.protocol.NodeFrames;
import dev.rafthttp.support.FairQueue;
import dev.rafthttp.support.Messages;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * Received messages that wait for the node, in a {@link FairQueue}. So a peer or group that sends more than the node
 * reads does not delay the others, and data does not delay heartbeats. While the node keeps up, messages bypass the
 * queue.
 *
 * <p>Messages of no group are never dropped. While they fill the inbox, one more message of each stream and post may
 * wait for capacity, and that stream or post is not read. Data leaves a quarter of the inbox to urgent messages.
 *
 * <p>Groups have the same bounds again, and never hold a stream. What does not fit is dropped from a congested group.
 *
 * <p>Any thread may put; one consumer at a time takes. Guarded by its own lock, which is not held while the consumer is
 * called, or while a stage is completed.
 */
public final class NodeInbox {
    /** As many as in a lane of the transport. Raft never has that many messages under way to one member. */
    static final int MAX_MESSAGES = 4096;

    private final int maxMessages;
    private final long maxBytes;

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
    private long inDoubt;
    private long rejected;

    private final AtomicLong taken = new AtomicLong();
    private volatile Listener consumer = () -> {};

    /**
     * The status of the inbox.
     *
     * @param messages how many messages wait for the node
     * @param bytes their size
     * @param backpressured how many more messages wait for capacity: one for each stream and post that is not read meanwhile
     * @param taken how many messages were handed over to the node since the start
     * @param inDoubt how many of these were being written when the reader's connection was lost
     * @param rejected how many of these were dropped because their post to the node failed
     */
    public record Status(int messages, long bytes, int backpressured, long taken, long inDoubt, long rejected) {}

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
     * An inbox for {@link #MAX_MESSAGES} messages.
     *
     * @param maxBytes how many bytes may wait, 1 or more
     * @param dropped gets the messages of groups that do not fit, without the lock
     */
    public NodeInbox(long maxBytes, Consumer<Envelope> dropped) {
        this(MAX_MESSAGES, maxBytes, dropped);
    }

    NodeInbox(int maxMessages, long maxBytes, Consumer<Envelope> dropped) {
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
     * @return {@link RaftCallback#TAKEN} unless the message is backpressured. Otherwise a stage that is completed when
     *     there is capacity or the message is taken, on the thread that takes messages
     * @throws RejectedExecutionException if the sidecar is closing. The stage is then completed with the same exception
     */
    public CompletionStage<Void> put(Envelope envelope) {
        if (isOpenAndEmpty() && consumer.takeDirectly(envelope)) {
            taken.incrementAndGet();
            return RaftCallback.TAKEN;
        }
        List<Envelope> lost = new ArrayList<>();
        CompletionStage<Void> admitted = RaftCallback.TAKEN;
        synchronized (this) {
            if (closed) {
                throw closing();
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
        int weight = Messages.weight(envelope.message());
        Source source = Source.of(envelope);
        Share share = shares.computeIfAbsent(source, any -> new Share());
        queue.add(envelope);
        if (share.backpressured.isEmpty() && hasCapacity(source, weight)) {
            count(share, 1, weight);
            return RaftCallback.TAKEN;
        }
        CompletableFuture<Void> admitted = new CompletableFuture<>();
        share.backpressured.add(new Backpressured(weight, admitted));
        backpressured++;
        return admitted;
    }

    private static RejectedExecutionException closing() {
        return new RejectedExecutionException("the sidecar is closing, and takes no more messages for its node");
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

    /** Sets the consumer. */
    void consumer(Listener next) {
        consumer = next;
        next.signal();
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
            doubted(some.size());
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
            int weight = Messages.weight(envelope.message());
            if (envelope.group() != Envelope.NO_GROUP) {
                messagesInGroups--;
            } else if (!leaves(Source.of(envelope), weight, admitted)) {
                continue;
            }
            taken.incrementAndGet();
            budget -= weight + NodeFrames.overhead(envelope.group());
            some.add(envelope);
        }
    }

    /** Counts a message that the queue has given. Returns false if {@link #close} has rejected it. */
    private boolean leaves(Source source, int weight, List<CompletableFuture<Void>> admitted) {
        Share share = shares.get(source);
        if (share == null || (share.messages == 0 && share.backpressured.isEmpty())) {
            return false;
        }
        if (share.messages == 0) {
            // Other peers have filled the inbox. The message needs no capacity, because it leaves at once.
            admit(share, admitted);
        }
        count(share, -1, -weight);
        if (share.messages == 0 && share.backpressured.isEmpty()) {
            shares.remove(source);
        }
        return true;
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

    synchronized boolean isEmpty() {
        return size() == 0 && backpressured == 0;
    }

    /** How many messages wait for the node. */
    public synchronized int size() {
        return messages + messagesInGroups;
    }

    /**
     * The reader's connection was lost while these messages were being written. Nobody knows whether the reader has
     * them.
     */
    synchronized void doubted(long count) {
        inDoubt += count;
    }

    /** A post with these messages could not be sent, or got a status other than 2xx. */
    synchronized void rejected(long count) {
        rejected += count;
    }

    public synchronized Status status() {
        return new Status(size(), bytes + queue.bytes(), backpressured, taken.get(), inDoubt, rejected);
    }

    /** Refuses all further messages. The stages of messages that wait for capacity fail. */
    public void close() {
        List<CompletableFuture<Void>> refused = new ArrayList<>();
        synchronized (this) {
            closed = true;
            for (Share share : shares.values()) {
                share.backpressured.forEach(each -> refused.add(each.admitted));
                share.backpressured.clear();
            }
            backpressured = 0;
        }
        refused.forEach(stage -> stage.completeExceptionally(closing()));
    }
}
