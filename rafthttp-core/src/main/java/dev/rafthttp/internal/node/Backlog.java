package dev.rafthttp.internal.node;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.concurrent.Stages;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.queue.Flow;
import dev.rafthttp.internal.queue.MessageQueue;
import dev.rafthttp.internal.queue.QueuedMessage;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The proposals and group messages of one peer that wait for Raft. An incomplete stage holds only the later messages of
 * its {@link Flow}, and what does not fit is dropped, so that one group delays no other. The number of held flows is
 * limited too.
 *
 * <p>Thread-safe, but only one thread at a time may call {@link #deliver}. No lock is held while the handler runs.
 */
final class Backlog implements CallbackScheduler.Source {
    private final MemoryBudget budget;
    private final MessageQueue queue;
    private final Dispatcher.Handler handler;
    private final Consumer<CallbackScheduler.Source> scheduler;

    /** Cleared before the queue is read, so that a message is either seen or schedules another delivery. */
    private final AtomicBoolean isScheduled = new AtomicBoolean();

    /**
     * The number of messages being processed. It is incremented before a message is removed from the queue, so that
     * later messages in the same flow cannot overtake that message.
     */
    private final AtomicInteger inProgress = new AtomicInteger();

    /** @param scheduler arranges for one call of {@link #deliver}, on another thread */
    Backlog(Dispatcher.Context context, Dispatcher.Handler handler, Consumer<CallbackScheduler.Source> scheduler) {
        this.budget = context.budget();
        this.handler = handler;
        this.scheduler = scheduler;
        this.queue = new MessageQueue(budget, context.backlogMessages(), context.clock(), this::dropped);
    }

    private void dropped(QueuedMessage message, DropReason reason) {
        boolean isFull = reason == DropReason.QUEUE_FULL || reason == DropReason.MEMORY_LIMIT;
        handler.dropped(message.envelope(), isFull ? DropReason.BACKLOG_FULL : reason);
    }

    /** Queues a message. Returns false if it was dropped instead. */
    boolean offer(Envelope envelope) {
        return queue.offer(new QueuedMessage(envelope));
    }

    /** Returns whether an earlier message of the same flow is queued or in progress. Takes no lock if none is at all. */
    boolean mustWait(Envelope envelope) {
        return (queue.messages() > 0 || inProgress.get() > 0) && queue.hasFlow(envelope, flow -> !flow.isIdle());
    }

    /** Returns whether the flow of a message has one that can be delivered now. */
    boolean isReady(Envelope envelope) {
        return queue.hasFlow(envelope, Flow::isReady);
    }

    /** Delivers a message that need not {@linkplain #mustWait wait}. Returns false if it was dropped instead. */
    boolean deliverNow(Envelope envelope) {
        if (dropIfTooManyHeld(envelope, inProgress.get())) {
            return false;
        }
        CompletionStage<Void> processed = handler.process(envelope);
        if (!Stages.isDone(processed)) {
            inProgress.incrementAndGet();
            resumeAfter(processed, queue.hold(envelope));
        }
        return true;
    }

    /** Requests the delivery of the queued messages. */
    void schedule() {
        if (!isScheduled.get() && isScheduled.compareAndSet(false, true)) {
            scheduler.accept(this);
        }
    }

    @Override
    public void deliver(BooleanSupplier onDelivered) {
        isScheduled.set(false);
        while (deliverNext()) {
            if (!onDelivered.getAsBoolean()) {
                schedule();
                return;
            }
        }
    }

    /** Delivers the next queued message whose flow is not held. Returns false if there is none. */
    private boolean deliverNext() {
        Envelope next;
        Flow flow;
        int others;
        synchronized (queue) {
            others = inProgress.getAndIncrement();
            next = queue.take();
            if (next == null) {
                inProgress.decrementAndGet();
                return false;
            }
            flow = queue.hold(next);
        }
        CompletionStage<Void> processed = RaftCallback.ACCEPTED;
        boolean isDone = false;
        try {
            if (!dropIfTooManyHeld(next, others)) {
                processed = handler.process(next);
            }
            isDone = Stages.isDone(processed);
        } finally {
            if (isDone) {
                resume(flow);
            } else {
                resumeAfter(processed, flow);
            }
        }
        return true;
    }

    private boolean dropIfTooManyHeld(Envelope envelope, int held) {
        boolean isDropped = held > 0 && envelope.group() != Envelope.NO_GROUP && held >= budget.maxTrackedGroups();
        if (isDropped) {
            handler.dropped(envelope, DropReason.BACKLOG_FULL);
        }
        return isDropped;
    }

    /**
     * Resumes a flow when the stage completes. The callback keeps no reference to the message, so that the message can
     * be garbage collected even if its group is stalled.
     */
    private void resumeAfter(CompletionStage<Void> processed, Flow flow) {
        processed.whenComplete((result, failure) -> {
            if (resume(flow)) {
                schedule();
            }
        });
    }

    private boolean resume(Flow flow) {
        boolean hasMore = queue.resume(flow);
        inProgress.decrementAndGet();
        return hasMore;
    }

    void dropStalledGroups() {
        queue.dropHeldGroups();
    }

    /** Drops all queued and later messages. */
    void close() {
        queue.close(null);
    }
}
