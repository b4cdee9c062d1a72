package dev.rafthttp.sidecar.messages;

import dev.rafthttp.Envelope;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.peer.SendQueue.MessageClass;
import dev.rafthttp.sidecarclient.protocol.NodeFrames;
import dev.rafthttp.support.Messages;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;

/**
 * Received messages that wait for the node. Bounded in number and in bytes. While the inbox is full, one more message
 * of each stream and post may wait for capacity, and that stream or post is not read. This backpressures the peer. So nothing
 * is dropped here, memory does not grow, and no thread waits.
 *
 * <p>A peer that sends more than the node reads does not delay the others (ADR 39). Nor does its data delay its own
 * heartbeats: each peer has one queue for MsgApp and MsgProp, and one for its urgent messages. Within a queue messages stay in
 * order. Data leaves a quarter of the inbox to urgent messages. The queues take turns, and each gives the node the same number of bytes. This is start-time
 * fair queueing (Goyal, Vin and Cheng, SIGCOMM 1996).
 *
 * <p>Each group has such queues of its own, and backpressure holds only that group. A round of heartbeats of all groups must fit, so
 * their messages are bounded in number only per queue. A queue may take as many bytes as stay free, as in the transport: a flood
 * leaves half of the inbox to the other groups.
 *
 * <p>Any thread may put; one consumer at a time takes. Guarded by its own lock, which is not held while the consumer is
 * called, or while a stage is completed.
 */
public final class NodeInbox {
    /** As many as in a lane of the transport. Raft never has that many messages under way to one member. */
    static final int MAX_MESSAGES = 4096;

    /** What a message of a group counts beside its size: its objects, and those of a queue, which it may have for itself. */
    private static final int GROUP_MESSAGE_BYTES = 256;

    private final int maxMessages;
    private final long maxBytes;

    /** A queue is kept until its turn comes while it is empty. So a peer gains nothing by sending one message at a time. */
    private final Map<PeerQueue.Flow, PeerQueue> queues = new HashMap<>();

    /** The same queues, the one that is due first at the head. */
    private final PriorityQueue<PeerQueue> turns = new PriorityQueue<>(Comparator.comparingLong(PeerQueue::turn));

    /** The turn of the message that was taken last. A new queue begins here, and so it is due at once. */
    private long turn;

    private int queuesOfNoGroup;
    private int messages;
    private int messagesInGroups;
    private int backpressured;
    private long bytes;
    private boolean closed;
    private long taken;
    private long inDoubt;
    private long rejected;

    private volatile Consumer consumer = () -> {};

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

    /** Takes the messages. */
    interface Consumer {
        /** A message waits. Called on the thread that brought it. Must not block. */
        void signal();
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
     */
    public NodeInbox(long maxBytes) {
        this(MAX_MESSAGES, maxBytes);
    }

    NodeInbox(int maxMessages, long maxBytes) {
        this.maxMessages = maxMessages;
        this.maxBytes = maxBytes;
    }

    /**
     * Adds a message, after the earlier ones of its peer, group and class. A message that is larger than the bound is accepted when nothing
     * else waits. Does not block.
     *
     * @param envelope has the peer whose stream or post brought the message
     * @return {@link RaftCallback#TAKEN} if there was capacity. Otherwise a stage that is completed when there is, or when
     *     the message is taken, on the thread that takes messages
     * @throws RejectedExecutionException if the sidecar is closing. The stage is then completed with the same exception
     */
    public CompletionStage<Void> put(Envelope envelope) {
        int weight = Messages.weight(envelope.message());
        synchronized (this) {
            if (closed) {
                throw closing();
            }
            PeerQueue queue = queueOf(PeerQueue.Flow.of(envelope));
            if (queue.firstBackpressured() != null || !hasCapacity(queue, weight)) {
                CompletionStage<Void> stage = queue.addBackpressured(envelope);
                backpressured++;
                return stage;
            }
            queue.add(envelope, weight);
            count(queue, 1, weight);
        }
        consumer.signal();
        return RaftCallback.TAKEN;
    }

    private static RejectedExecutionException closing() {
        return new RejectedExecutionException("the sidecar is closing, and takes no more messages for its node");
    }

    private PeerQueue queueOf(PeerQueue.Flow flow) {
        PeerQueue queue = queues.get(flow);
        if (queue == null) {
            queue = new PeerQueue(flow, turn);
            queues.put(flow, queue);
            turns.add(queue);
            queuesOfNoGroup += queue.isInGroup() ? 0 : 1;
        }
        return queue;
    }

    private void count(PeerQueue queue, int more, long weight) {
        messages += more;
        messagesInGroups += queue.isInGroup() ? more : 0;
        bytes += weight;
    }

    private boolean hasCapacity(PeerQueue queue, int weight) {
        if (messages == 0) {
            return true;
        }
        long free = part(maxBytes, queue) - bytes - weight;
        if (!queue.isInGroup()) {
            return messages - messagesInGroups < part(maxMessages, queue) && free >= 0;
        }
        return queue.size() < maxMessages
                && queue.bytes() + (long) queue.size() * GROUP_MESSAGE_BYTES
                        <= free - (messagesInGroups + 1L) * GROUP_MESSAGE_BYTES;
    }

    /** The part of a bound that the class of a queue may fill. */
    private static long part(long bound, PeerQueue queue) {
        return queue.flow().messageClass() == MessageClass.BULK ? bound - bound / 4 : bound;
    }

    /** Sets the consumer. */
    void consumer(Consumer next) {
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
                int peers = queuesOfNoGroup;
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
        long budget = capacity;
        while (budget > 0 && !turns.isEmpty()) {
            // The queue stays among the turns, so that it is not lost if memory runs out below.
            PeerQueue queue = turns.element();
            turn = queue.turn();
            if (queue.isEmpty()) {
                queues.remove(turns.remove().flow());
                queuesOfNoGroup -= queue.isInGroup() ? 0 : 1;
                continue;
            }
            if (queue.size() == 0) {
                // Other peers have filled the inbox. The message needs no capacity, because it leaves at once.
                admit(queue, admitted);
            }
            long before = queue.bytes();
            Envelope envelope = queue.remove();
            long weight = before - queue.bytes();
            turns.add(turns.remove());
            count(queue, -1, -weight);
            taken++;
            budget -= weight + NodeFrames.overhead(envelope.group());
            some.add(envelope);
        }
    }

    /**
     * Admits messages that are backpressured. A peer that already has its share of the inbox stays backpressured, so
     * that capacity is left for the others.
     *
     * @param peers how many queues of no group share the inbox
     */
    private void admitWithinShares(long peers, List<CompletableFuture<Void>> admitted) {
        if (backpressured == 0) {
            return;
        }
        for (PeerQueue queue : turns) {
            Envelope next = queue.firstBackpressured();
            while (next != null
                    && hasCapacity(queue, Messages.weight(next.message()))
                    && (queue.isInGroup()
                            || (queue.size() * peers < part(maxMessages, queue)
                                    && queue.bytes() * peers < part(maxBytes, queue)))) {
                admit(queue, admitted);
                next = queue.firstBackpressured();
            }
        }
    }

    private void admit(PeerQueue queue, List<CompletableFuture<Void>> admitted) {
        long before = queue.bytes();
        queue.admit(admitted);
        backpressured--;
        count(queue, 1, queue.bytes() - before);
    }

    synchronized boolean isEmpty() {
        return messages == 0 && backpressured == 0;
    }

    /** How many messages wait for the node. */
    public synchronized int size() {
        return messages;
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
        return new Status(messages, bytes, backpressured, taken, inDoubt, rejected);
    }

    /** Refuses all further messages. The stages of messages that wait for capacity fail. */
    public void close() {
        List<CompletableFuture<Void>> refused = new ArrayList<>();
        synchronized (this) {
            closed = true;
            turns.forEach(queue -> queue.refuse(refused));
            backpressured = 0;
        }
        refused.forEach(stage -> stage.completeExceptionally(closing()));
    }

    @Override
    public synchronized String toString() {
        return status() + (closed ? ", closed" : "");
    }
}
