package dev.rafthttp.internal.node;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.raftpb.MessageType;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Delivers the messages of one peer to Raft, and holds those that Raft cannot accept yet. Thread-safe, but only one
 * thread at a time may dispatch the messages of one group and priority. No lock is held while the handler runs.
 */
public interface Dispatcher {
    /**
     * The resources of a dispatcher, and its capacity for each priority.
     *
     * @param pool delivers the messages that had to wait, unless the node has an executor
     * @param backlogMessages how many proposals, or messages of one group, may wait before further ones are dropped
     * @param queueMessages how many other messages may wait for an executor before their source is paused
     * @param queueBytes the same in bytes. It is lower if all queues together would exceed an eighth of the budget
     */
    record Context(
            MemoryBudget budget,
            Executor pool,
            LongSupplier clock,
            int backlogMessages,
            int queueMessages,
            long queueBytes) {}

    /** Receives the messages. Its methods must not throw. */
    interface Handler {
        /**
         * Passes a message to Raft.
         *
         * @return a stage that completes, normally or not, when the next message of its queue may be delivered
         */
        CompletionStage<Void> process(Envelope envelope);

        /**
         * Reports a message that will not be processed. Must not block.
         *
         * @param reason {@link DropReason#BACKLOG_FULL} or {@link DropReason#CLOSED}
         */
        void dropped(Envelope envelope, DropReason reason);
    }

    /**
     * Returns whether backpressure on a message pauses its stream. Proposals and the messages of groups wait in a
     * {@link Backlog} instead, so that votes and other groups are still read.
     */
    static boolean pausesStream(Envelope envelope) {
        MessageType type = envelope.message().getType();
        return envelope.group() == Envelope.NO_GROUP && type != MessageType.MsgProp && type != MessageType.MsgSnap;
    }

    /**
     * Delivers or queues a message. Does not wait for Raft.
     *
     * @return a stage that completes when the stream may be read again, or null if the message was dropped at once
     */
    @Nullable CompletionStage<Void> dispatch(Envelope envelope);

    /** Drops the messages that wait behind an incomplete stage of their group. */
    void dropStalledGroups();

    /** Drops all queued and later messages. Idempotent. */
    void close();
}
