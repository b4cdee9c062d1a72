package dev.rafthttp.internal.callback;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.queue.Dispatcher;
import dev.rafthttp.internal.queue.QueuedMessage;
import dev.rafthttp.internal.util.FatalErrors;
import dev.rafthttp.internal.util.RateLimitedLogger;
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
import org.jspecify.annotations.Nullable;

/**
 * A callback that runs on the node's executor, one call at a time. The library and the sidecar's client share it.
 * Everything but {@link #isIdRemoved} passes through one {@link TurnScheduler}:
 *
 * <ul>
 *   <li>The messages of a peer's streams wait in the queues of a {@linkplain #newDispatcher dispatcher}.
 *   <li>A post or snapshot is a {@linkplain #call call}, whose source waits for the result and limits their number.
 *   <li>Reports wait in order. Equal ones are coalesced, and none is dropped.
 * </ul>
 *
 * <p>Thread-safe. Only {@link #flush} blocks. No method calls the node's executor, except on a selector thread after
 * its reads.
 */
public final class ExecutorHandoff implements RaftCallback {
    /**
     * The maximum number of pending drop reports: one per 8 KiB of heap, up to 65,536. A limit is needed because a peer
     * can report drops for any number of groups.
     */
    public static final int MAX_WAITING_DROPS = (int) Math.min(1 << 16, MemoryBudget.HEAP_BYTES >> 13);

    private final RaftCallback target;
    private final TurnScheduler executor;
    private final LongSupplier clock;
    private final RateLimitedLogger log;

    private final Set<Call> calls = ConcurrentHashMap.newKeySet();
    private final Set<MemberId> unreachable = ConcurrentHashMap.newKeySet();
    private final Set<Drop> drops = ConcurrentHashMap.newKeySet();
    private volatile boolean isProcessingSnapshot;

    /**
     * The capacity of a dispatcher, for each priority.
     *
     * @param backlogMessages how many proposals, or messages of one group, may wait before further ones are dropped
     * @param queueMessages how many other messages may wait before their source is paused
     * @param queueBytes the same in bytes. It is lower if all queues together would exceed an eighth of the budget
     */
    public record Limits(int backlogMessages, int queueMessages, long queueBytes) {}

    private record Drop(MemberId peer, long group, DropReason reason) {}

    /** @param pool submits tasks to {@code executor}, which may block it. Must not reject tasks */
    public ExecutorHandoff(RaftCallback target, Executor executor, Executor pool, LongSupplier clock) {
        this.target = target;
        this.executor = new TurnScheduler(executor, pool, clock);
        this.clock = clock;
        this.log = new RateLimitedLogger(ExecutorHandoff.class, clock);
    }

    /** Returns the node's own callback, which only a dispatcher's handler or a {@link #call} may use. */
    public RaftCallback target() {
        return target;
    }

    /**
     * Creates the queues for the messages of one peer. Their owner must close them.
     *
     * @param handler processes the messages on the executor
     */
    public Dispatcher newDispatcher(MemoryBudget budget, Limits limits, Dispatcher.Handler handler) {
        return new ExecutorDispatcher(executor, budget, limits, clock, handler);
    }

    @Override
    public CompletionStage<Void> process(Envelope envelope) {
        return call(envelope, () -> target.process(envelope));
    }

    @Override
    public CompletionStage<Void> processSnapshot(Envelope snapshot) {
        return call(snapshot, () -> target.processSnapshot(snapshot));
    }

    /** Runs a method on the executor, with the priority of the given message, and returns its result. */
    public CompletionStage<Void> call(Envelope envelope, Callable<CompletionStage<Void>> method) {
        Call call = new Call(envelope.message().getType(), method);
        calls.add(call);
        if (executor.isClosed()) {
            call.cancel();
        } else {
            executor.add(call, QueuedMessage.isBulk(envelope));
        }
        return call.result;
    }

    private final class Call implements TurnScheduler.Source {
        private final MessageType type;
        private final Callable<CompletionStage<Void>> method;
        private final CompletableFuture<Void> result = new CompletableFuture<>();

        Call(MessageType type, Callable<CompletionStage<Void>> method) {
            this.type = type;
            this.method = method;
        }

        @Override
        public void deliver(TurnScheduler.Turn turn) {
            if (!calls.remove(this)) {
                return;
            }
            isProcessingSnapshot = type == MessageType.MsgSnap;
            try {
                Objects.requireNonNull(method.call(), "RaftCallback.process returned null")
                        .whenComplete(this::complete);
            } catch (Exception | Error e) {
                result.completeExceptionally(e);
            }
            isProcessingSnapshot = false;
            turn.onDelivered();
        }

        private void complete(@Nullable Void done, @Nullable Throwable failure) {
            if (failure == null) {
                result.complete(null);
            } else {
                result.completeExceptionally(failure);
            }
        }

        void cancel() {
            if (calls.remove(this)) {
                result.completeExceptionally(
                        new RejectedExecutionException(type + " was dropped: the transport is closed"));
            }
        }
    }

    @Override
    public boolean isIdRemoved(MemberId id) {
        return target.isIdRemoved(id);
    }

    @Override
    public void reportUnreachable(MemberId id) {
        if (unreachable.add(id)) {
            report("reportUnreachable", () -> {
                unreachable.remove(id);
                target.reportUnreachable(id);
            });
        }
    }

    @Override
    public void reportDropped(MemberId peer, long group, DropReason reason) {
        Drop drop = new Drop(peer, group, reason);
        // An unknown peer is never reported as unreachable. Only the node itself can cause such drops.
        if (reason != DropReason.UNKNOWN_PEER && drops.size() >= MAX_WAITING_DROPS) {
            reportUnreachable(peer);
        } else if (drops.add(drop)) {
            report("reportDropped", () -> {
                drops.remove(drop);
                target.reportDropped(peer, group, reason);
            });
        }
    }

    @Override
    public void reportSnapshot(Envelope snapshot, SnapshotStatus status) {
        report("reportSnapshot", () -> target.reportSnapshot(snapshot, status));
    }

    @Override
    public void reportRemoved(RemovedMemberException cause) {
        report("reportRemoved", () -> target.reportRemoved(cause));
    }

    private void report(String method, Runnable call) {
        executor.report(() -> {
            try {
                call.run();
            } catch (RuntimeException | Error e) {
                log.error("Raft callback failed in {}", method, e);
                FatalErrors.report(e);
            }
        });
    }

    /** Returns whether work is waiting for the executor or running on it, except for a snapshot, which may take long. */
    boolean isBusy() {
        return executor.isScheduled() && !isProcessingSnapshot;
    }

    /** Returns a number that grows whenever the executor completes a task. */
    long progress() {
        return executor.endedTurns();
    }

    /** Stops delivering messages, and fails the calls that have not started. Reports are still delivered. */
    public void close() {
        executor.close();
        calls.forEach(Call::cancel);
    }

    /**
     * Waits until the node's executor has accepted a task for the reports so far, so that it may be shut down. Does not
     * wait for that task to run. Call after {@link #close}.
     */
    public void flush(long millis) {
        executor.flush(millis);
    }
}
