package dev.rafthttp.sidecar.session;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.queue.MessageQueue;
import dev.rafthttp.internal.queue.QueuedMessage;
import dev.rafthttp.raftpb.MessageType;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Queues received messages for one session. Thread-safe, but only one thread may poll at a time.
 *
 * <p>When the node is slow, the behavior depends on the message:
 *
 * <ul>
 *   <li>A group's message is dropped if it does not fit, because its stream is shared and must not pause.
 *   <li>A proposal applies backpressure, but the transport keeps reading its stream. Proposals are therefore dropped
 *       if the memory budget is exhausted.
 *   <li>Any other message pauses its stream or request, and is never dropped.
 * </ul>
 *
 * <p>This queue decides what is written to the node next, and does not limit the number of proposals. While one applies
 * backpressure, the peer's later ones wait in the transport's backlog, which drops the excess as {@code
 * proposals_full}. That backlog also holds a group's messages until the node has accepted the group's MsgSnap, which
 * never enters this queue.
 */
final class NodeQueue {
    /** The maximum number of queued messages per peer, group and message class, as in the transport's queues. */
    static final int MAX_MESSAGES = 4096;

    private final RateLimitedLogger log = new RateLimitedLogger(NodeQueue.class);
    private final Counters counters;
    private final Consumer<Envelope> onOverflow;
    private final MessageQueue messages;

    /** The counters that all sessions share; see {@link Sessions.Status}. */
    record Counters(LongAdder taken, LongAdder inDoubt, LongAdder discarded) {
        Counters() {
            this(new LongAdder(), new LongAdder(), new LongAdder());
        }
    }

    /** @param onOverflow notifies the sender of a group's message that did not fit */
    NodeQueue(int maxMessages, MemoryBudget budget, Counters counters, Consumer<Envelope> onOverflow) {
        this.counters = counters;
        this.onOverflow = onOverflow;
        this.messages = new MessageQueue(budget, maxMessages, System::nanoTime, this::dropped);
    }

    private void dropped(QueuedMessage message, DropReason reason) {
        Envelope envelope = message.envelope();
        if (reason == DropReason.CLOSED) {
            counters.discarded.increment();
        } else if (envelope.group() != Envelope.NO_GROUP) {
            onOverflow.accept(envelope);
        } else {
            counters.discarded.increment();
            log.warn(
                    "dropped a proposal from peer {}: the node is not keeping up and the memory budget is exhausted",
                    envelope.peer());
        }
    }

    /** Queues a message, and returns a stage that completes when the sender may continue. */
    CompletionStage<Void> put(Envelope envelope) {
        QueuedMessage message = new QueuedMessage(envelope);
        if (envelope.group() != Envelope.NO_GROUP) {
            messages.offer(message);
            return RaftCallback.ACCEPTED;
        }
        return envelope.message().getType() == MessageType.MsgProp
                ? messages.put(message)
                : messages.putLossless(message);
    }

    /** Dequeues about as many messages as fit in one write, or returns null if there are none. */
    NodeConnection.@Nullable Output poll() {
        MessageQueue.Dequeued dequeued = messages.poll(FrameBuffer.WRITE_BYTES, true, null);
        if (dequeued == null) {
            return null;
        }
        counters.taken.add(dequeued.count());
        return new NodeConnection.Output() {
            @Override
            public void encode(FrameBuffer out) {
                dequeued.takeMessages().forEach(message -> ToNodeEncoder.put(out, message.envelope()));
            }

            @Override
            public boolean isSlow() {
                return dequeued.size() > NodeConnection.MAX_SELECTOR_BYTES;
            }

            @Override
            public void onProgress() {
                messages.recordProgress();
            }

            @Override
            public void onComplete(boolean written) {
                if (!written) {
                    counters.inDoubt.add(dequeued.count());
                }
                dequeued.release();
            }
        };
    }

    boolean hasMessagesFrom(MemberId peer) {
        return messages.hasMessagesOf(peer);
    }

    /** Returns the number of queued messages, including those that cause backpressure. */
    int size() {
        return messages.messages();
    }

    /** Returns the number of queued messages whose stream or request is paused. */
    int backpressured() {
        return messages.pausedSources();
    }

    /** Discards the queued messages and all later ones, and fails the stages of the queued ones. */
    void close(Throwable cause) {
        messages.close(cause);
    }
}
