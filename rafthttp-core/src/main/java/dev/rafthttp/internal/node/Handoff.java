package dev.rafthttp.internal.node;

import dev.rafthttp.Envelope;
import dev.rafthttp.internal.memory.MemoryBudget;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/** Decides on which thread received messages reach the node. The library and the sidecar's client share it. */
public sealed interface Handoff permits Handoff.Direct, ExecutorHandoff {
    /**
     * The capacity of a dispatcher, for each priority.
     *
     * @param backlogMessages how many proposals, or messages of one group, may wait before further ones are dropped
     * @param queueMessages how many other messages may wait for an executor before their source is paused
     * @param queueBytes the same in bytes. It is lower if all queues together would exceed an eighth of the budget
     */
    record Limits(int backlogMessages, int queueMessages, long queueBytes) {}

    /** Returns the handoff to the node's executor if it has one, and otherwise a {@link Direct} one. */
    static Handoff of(Optional<ExecutorHandoff> onExecutor, Executor pool, LongSupplier clock) {
        return onExecutor.isPresent() ? onExecutor.get() : new Direct(pool, clock);
    }

    /** Creates the queues for the messages of one peer's streams. Their owner must close them. */
    Dispatcher newDispatcher(MemoryBudget budget, Limits limits, Dispatcher.Handler handler);

    /** Calls the node for a post or snapshot, with the priority of its message. Its source waits for the result. */
    CompletionStage<Void> call(Envelope envelope, Callable<CompletionStage<Void>> method) throws Exception;

    /**
     * Calls the node on the thread that has read the message.
     *
     * @param pool delivers the messages that had to wait
     */
    record Direct(Executor pool, LongSupplier clock) implements Handoff {
        @Override
        public Dispatcher newDispatcher(MemoryBudget budget, Limits limits, Dispatcher.Handler handler) {
            return new DirectDispatcher(budget, limits.backlogMessages(), clock, pool, handler);
        }

        @Override
        public CompletionStage<Void> call(Envelope envelope, Callable<CompletionStage<Void>> method) throws Exception {
            return method.call();
        }
    }
}
