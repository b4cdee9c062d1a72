package dev.rafthttp.internal.queue;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.util.Flusher;
import dev.rafthttp.internal.util.Mailbox;
import dev.rafthttp.internal.util.Stages;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;

/**
 * Delivers received messages to Raft groups, so that backpressure from one group does not delay the others. While the
 * handler processes a message, later messages of the same flow wait in a bounded backlog. The number of flows that are
 * being processed is also limited.
 *
 * <p>Thread-safe, but only one thread at a time may dispatch a flow's messages. No lock is held while the handler runs.
 * As long as the handler accepts every message immediately, no lock is acquired at all.
 */
public final class GroupDispatcher {
    /** Receives the messages. Its methods must not block or throw. */
    public interface Handler {
        /**
         * Processes a message, on the dispatching thread or on the executor.
         *
         * @return a stage that completes, normally or not, when the flow's next message may be delivered
         */
        CompletionStage<Void> process(Envelope envelope);

        /**
         * Reports a message that will not be processed.
         *
         * @param reason {@link DropReason#BACKLOG_FULL} or {@link DropReason#CLOSED}
         */
        void dropped(Envelope envelope, DropReason reason);
    }

    private final MemoryBudget budget;
    private final MessageQueue backlog;
    private final Handler handler;
    private final Flusher flusher;

    /**
     * The number of messages being processed. It is incremented before a message is removed from the backlog, so that
     * later messages in the same flow cannot overtake that message.
     */
    private final AtomicInteger inProgress = new AtomicInteger();

    private volatile boolean closed;

    /** @param executor drains the backlog, one task at a time */
    public GroupDispatcher(
            MemoryBudget budget, int maxFlowMessages, LongSupplier clock, Executor executor, Handler handler) {
        this.budget = budget;
        this.handler = handler;
        this.backlog = new MessageQueue(budget, maxFlowMessages, clock, this::dropped);
        this.flusher = new Flusher(new Mailbox(executor), this::drain);
    }

    private void dropped(Envelope envelope, DropReason reason) {
        boolean isFull = reason == DropReason.QUEUE_FULL || reason == DropReason.MEMORY_LIMIT;
        handler.dropped(envelope, isFull ? DropReason.BACKLOG_FULL : reason);
    }

    /**
     * Delivers a message now, or after the earlier messages of its flow. Does not block.
     *
     * @return false if it was dropped immediately
     */
    public boolean dispatch(Envelope envelope) {
        if (closed) {
            handler.dropped(envelope, DropReason.CLOSED);
            return false;
        }
        boolean isIdle = backlog.messages() == 0 && inProgress.get() == 0;
        if (!isIdle && backlog.hasFlow(envelope, flow -> !flow.isIdle())) {
            boolean isQueued = backlog.offer(new QueuedMessage(envelope));
            if (backlog.hasFlow(envelope, Flow::isReady)) {
                flusher.signalLater();
            }
            return isQueued;
        }
        if (!isIdle && envelope.group() != Envelope.NO_GROUP && inProgress.get() >= budget.maxTrackedGroups()) {
            handler.dropped(envelope, DropReason.BACKLOG_FULL);
            return false;
        }
        CompletionStage<Void> processed = handler.process(envelope);
        if (!Stages.isDone(processed)) {
            inProgress.incrementAndGet();
            resumeAfter(processed, backlog.hold(envelope));
        }
        return true;
    }

    /**
     * Resumes a flow when the stage completes. The callback keeps no reference to the message, so that the message can
     * be garbage collected even if its group is stalled.
     */
    private void resumeAfter(CompletionStage<Void> processed, Flow flow) {
        processed.whenComplete((result, failure) -> {
            boolean hasMore = backlog.resume(flow);
            inProgress.decrementAndGet();
            if (hasMore) {
                // Drain the backlog on the executor, to avoid occupying the Raft thread that completed the stage.
                flusher.signalLater();
            }
        });
    }

    private boolean drain() {
        while (true) {
            Envelope next;
            Flow flow;
            synchronized (backlog) {
                inProgress.incrementAndGet();
                MessageQueue.Dequeued dequeued = backlog.poll(0, true, null);
                if (dequeued == null) {
                    inProgress.decrementAndGet();
                    return false;
                }
                next = dequeued.takeMessages().get(0).envelope();
                flow = backlog.hold(next);
                dequeued.release();
            }
            CompletionStage<Void> processed = RaftCallback.ACCEPTED;
            try {
                processed = handler.process(next);
            } finally {
                resumeAfter(processed, flow);
            }
        }
    }

    /** Drops all queued messages. Messages that are dispatched afterward are dropped as well. */
    public void close() {
        closed = true;
        backlog.close(null);
    }
}
