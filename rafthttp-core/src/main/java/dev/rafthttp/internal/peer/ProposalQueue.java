package dev.rafthttp.internal.peer;

import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.codec.DecodedSize;
import dev.rafthttp.internal.peer.SendQueue.MessageClass;
import dev.rafthttp.internal.util.Handover;
import dev.rafthttp.raftpb.Message;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proposals from one peer that wait for Raft; etcd's {@code propc}. They have a queue of their own because Raft takes
 * no proposal while there is no leader, and the votes that elect one must not wait behind proposals.
 *
 * <p>Any thread may offer. A thread that finds the queue idle gives the waiting proposals to Raft, in order. While Raft
 * holds a proposal, no thread does so. When Raft has taken it, the executor continues.
 */
public final class ProposalQueue {
    private static final Logger LOG = LoggerFactory.getLogger(ProposalQueue.class);

    private final SendQueue queue;
    private final Executor executor;
    private final Recipient recipient;

    /** True while a thread polls the queue, and while Raft holds a proposal. */
    private final AtomicBoolean draining = new AtomicBoolean();

    private volatile boolean closed;

    /** Receives the proposals, in order. */
    public interface Recipient {
        /**
         * Gives a proposal to Raft.
         *
         * @return as {@link RaftCallback#process}
         */
        CompletionStage<Void> process(Message proposal);

        /** Drops a proposal, because the queue has been closed. */
        void dropped(Message proposal);
    }

    public ProposalQueue(int maxMessages, long maxBytes, Executor executor, Recipient recipient) {
        this.queue = new SendQueue(maxMessages, maxBytes, false);
        this.executor = executor;
        this.recipient = recipient;
    }

    /**
     * Queues a proposal, and gives it to Raft if no other waits. Returns false if the queue is full. Does not block.
     */
    public boolean offer(Message proposal) {
        if (!queue.offer(proposal, DecodedSize.weight(proposal), MessageClass.BULK)) {
            return false;
        }
        drainIfIdle();
        return true;
    }

    /** Closes the queue: proposals that wait, and proposals that still come, are dropped. */
    void close() {
        closed = true;
        drainIfIdle();
    }

    private void drainIfIdle() {
        while (!queue.isEmpty() && draining.compareAndSet(false, true)) {
            boolean held = false;
            try {
                held = drain();
            } finally {
                if (!held) {
                    draining.set(false);
                }
            }
        }
    }

    /** Gives the waiting proposals to Raft. Returns true if Raft holds one; {@link #draining} then stays true. */
    @SuppressWarnings("ReferenceEquality") // TAKEN is a constant
    private boolean drain() {
        for (Message next = queue.poll(); next != null; next = queue.poll()) {
            queue.release();
            if (closed) {
                recipient.dropped(next);
                continue;
            }
            CompletionStage<Void> taken = recipient.process(next);
            if (taken != RaftCallback.TAKEN) {
                taken.whenComplete((done, failure) -> resume());
                return true;
            }
        }
        return false;
    }

    @Override
    public String toString() {
        return queue.messages() + " proposals waiting" + (closed ? ", closed" : "");
    }

    /** Continues after Raft has taken the proposal that it held. On the executor, because this thread is Raft's. */
    private void resume() {
        try {
            Handover.give(
                    () -> {
                        draining.set(false);
                        drainIfIdle();
                    },
                    executor);
        } catch (RuntimeException | Error e) {
            // The thread that offers the next proposal will give them to Raft.
            draining.set(false);
            LOG.error(
                    "{} proposals wait for Raft until the next one arrives, because no thread is free",
                    queue.messages(),
                    e);
        }
    }
}
