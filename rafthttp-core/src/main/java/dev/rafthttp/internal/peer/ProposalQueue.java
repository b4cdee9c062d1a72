package dev.rafthttp.internal.peer;

import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.codec.DecodedSize;
import dev.rafthttp.internal.peer.SendQueue.MessageClass;
import dev.rafthttp.internal.util.Flusher;
import dev.rafthttp.internal.util.Mailbox;
import dev.rafthttp.internal.util.Stages;
import dev.rafthttp.raftpb.Message;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * Proposals from one peer that wait for Raft; etcd's {@code propc}. They have a queue of their own because Raft takes no proposal
 * while there is no leader, and the votes that elect one must not wait behind proposals.
 *
 * <p>Any thread. It has a mailbox of its own, because that of the peer may run inside {@code send}, where Raft is never called.
 */
final class ProposalQueue {

    private final SendQueue queue;
    private final Recipient recipient;
    private final Mailbox mailbox;
    private final Flusher flusher;
    private boolean closed;

    /** Receives the proposals, in order. */
    interface Recipient {

        /**
         * Gives a proposal to Raft. Must not throw.
         *
         * @return as {@link RaftCallback#process}
         */
        CompletionStage<Void> process(Message proposal);

        /** Drops a proposal, because the queue has been closed. */
        void dropped(Message proposal);
    }

    ProposalQueue(int maxMessages, long maxBytes, Executor executor, Recipient recipient) {
        this.queue = new SendQueue(maxMessages, maxBytes, false);
        this.recipient = recipient;
        this.mailbox = new Mailbox(executor);
        this.flusher = new Flusher(mailbox, this::step);
    }

    /** Queues a proposal, and gives it to Raft if no other waits. Returns false if the queue is full. Does not block. */
    boolean offer(Message proposal) {
        if (!queue.offer(proposal, DecodedSize.weight(proposal), MessageClass.BULK)) {
            return false;
        }
        flusher.signal();
        return true;
    }

    /** Drops the proposals that wait, and those that still come. */
    void close() {
        mailbox.execute(() -> {
            closed = true;
            flusher.resume();
        });
    }

    /** Gives Raft the proposals that wait. Returns true if it has not taken one yet. */
    private boolean step() {
        for (Message next = queue.poll(); next != null; next = queue.poll()) {
            queue.release();
            if (closed) {
                recipient.dropped(next);
                continue;
            }
            CompletionStage<Void> taken = recipient.process(next);
            if (!Stages.isDone(taken)) {
                // Not on the thread that completes the stage, which is Raft's.
                taken.whenComplete((done, failure) -> mailbox.executeLater(flusher::resume));
                return true;
            }
        }
        return false;
    }

    @Override
    public String toString() {
        return queue.messages() + " proposals waiting";
    }
}
