package dev.rafthttp.internal.node;

import dev.rafthttp.Envelope;
import dev.rafthttp.internal.concurrent.Stages;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.queue.QueuedMessage;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongSupplier;

/**
 * Calls the node on its own executor, one call at a time. Messages, posts, snapshots and reports all pass through one
 * {@link TurnScheduler}.
 *
 * <p>Thread-safe. Only {@link #flush} blocks. No method calls the node's executor, except on an I/O thread after its
 * reads.
 */
public final class ExecutorHandoff implements Handoff {
    private final TurnScheduler turns;
    private final LongSupplier clock;

    private final Set<Call> calls = ConcurrentHashMap.newKeySet();
    private volatile boolean isProcessingSnapshot;

    ExecutorHandoff(TurnScheduler turns, LongSupplier clock) {
        this.turns = turns;
        this.clock = clock;
    }

    @Override
    public Dispatcher newDispatcher(MemoryBudget budget, Limits limits, Dispatcher.Handler handler) {
        return new ExecutorDispatcher(turns, budget, limits, clock, handler);
    }

    Executor reportExecutor() {
        return turns::report;
    }

    @Override
    public CompletionStage<Void> call(Envelope envelope, Callable<CompletionStage<Void>> method) {
        Call call = new Call(envelope.message(), method);
        calls.add(call);
        if (turns.isClosed()) {
            call.cancel();
        } else {
            turns.add(call, QueuedMessage.isBulk(envelope));
        }
        return call.result;
    }

    private final class Call implements TurnScheduler.Source {
        private final Message message;
        private final Callable<CompletionStage<Void>> method;
        private final CompletableFuture<Void> result = new CompletableFuture<>();

        Call(Message message, Callable<CompletionStage<Void>> method) {
            this.message = message;
            this.method = method;
        }

        @Override
        public void deliver(TurnScheduler.Turn turn) {
            if (!calls.remove(this)) {
                return;
            }
            isProcessingSnapshot = message.getType() == MessageType.MsgSnap;
            try {
                Objects.requireNonNull(method.call(), "RaftCallback.process returned null")
                        .whenComplete((done, failure) -> Stages.complete(result, failure));
            } catch (Throwable e) {
                result.completeExceptionally(e);
            }
            isProcessingSnapshot = false;
            turn.onDelivered();
        }

        void cancel() {
            if (calls.remove(this)) {
                result.completeExceptionally(new RejectedExecutionException(
                        LogText.type(message) + " was dropped: the transport is closed"));
            }
        }
    }

    /** Returns whether work is waiting for the executor or running on it, except for a snapshot, which may take long. */
    boolean isBusy() {
        return turns.isScheduled() && !isProcessingSnapshot;
    }

    /** Returns a number that grows whenever the executor completes a task. */
    long progress() {
        return turns.endedTurns();
    }

    /** Stops delivering messages, and fails the calls that have not started. Reports are still delivered. */
    public void close() {
        turns.close();
        calls.forEach(Call::cancel);
    }

    /**
     * Waits until the node's executor has accepted a task for the reports so far, so that it may be shut down. Does not
     * wait for that task to run. Call after {@link #close}.
     */
    public void flush(long millis) {
        turns.flush(millis);
    }
}
