package dev.rafthttp.internal.node;

import dev.rafthttp.Envelope;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.queue.QueuedMessage;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds one peer's messages until a turn on the node's executor delivers them. Each message waits in one queue, chosen
 * by its priority and by what happens when that queue is full: a {@link PeerQueue} pauses the stream, and a {@link
 * Backlog} drops. Thread-safe.
 */
final class ExecutorDispatcher implements Dispatcher {
    private final PeerQueue urgent;
    private final PeerQueue bulk;
    private final BacklogSource urgentBacklog;
    private final BacklogSource bulkBacklog;

    ExecutorDispatcher(
            TurnScheduler turns, MemoryBudget budget, Handoff.Limits limits, LongSupplier clock, Handler handler) {
        urgent = new PeerQueue(turns, false, budget, limits, handler);
        bulk = new PeerQueue(turns, true, budget, limits, handler);
        urgentBacklog = new BacklogSource(turns, false, budget, limits.backlogMessages(), clock, handler);
        bulkBacklog = new BacklogSource(turns, true, budget, limits.backlogMessages(), clock, handler);
    }

    @Override
    public @Nullable CompletionStage<Void> dispatch(Envelope envelope) {
        boolean isBulk = QueuedMessage.isBulk(envelope);
        if (Dispatcher.pausesStream(envelope)) {
            return (isBulk ? bulk : urgent).add(envelope);
        }
        return (isBulk ? bulkBacklog : urgentBacklog).offer(envelope) ? RaftCallback.ACCEPTED : null;
    }

    @Override
    public void close() {
        urgent.close();
        bulk.close();
        urgentBacklog.backlog.close();
        bulkBacklog.backlog.close();
    }

    /** Lets turns drain a backlog. */
    private static final class BacklogSource implements TurnScheduler.Source {
        private final TurnScheduler turns;
        private final boolean isBulk;
        private final Backlog backlog;

        /** Cleared before the backlog is read, so that a message is either seen or adds this source again. */
        private final AtomicBoolean isAdded = new AtomicBoolean();

        BacklogSource(
                TurnScheduler turns,
                boolean isBulk,
                MemoryBudget budget,
                int maxMessages,
                LongSupplier clock,
                Handler handler) {
            this.turns = turns;
            this.isBulk = isBulk;
            this.backlog = new Backlog(budget, maxMessages, clock, handler, this::signal);
        }

        boolean offer(Envelope envelope) {
            boolean isQueued = backlog.offer(envelope);
            signal();
            return isQueued;
        }

        private void signal() {
            if (!isAdded.get() && isAdded.compareAndSet(false, true)) {
                turns.add(this, isBulk);
            }
        }

        @Override
        public void deliver(TurnScheduler.Turn turn) {
            isAdded.set(false);
            while (backlog.deliverNext()) {
                if (!turn.onDelivered()) {
                    signal();
                    return;
                }
            }
        }
    }
}
