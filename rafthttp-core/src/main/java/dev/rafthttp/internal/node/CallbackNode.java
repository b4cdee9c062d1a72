package dev.rafthttp.internal.node;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.memory.ChargeLedger;
import dev.rafthttp.internal.queue.QueuedMessage;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The node of an application, in the library or in the sidecar's client. It calls the application's callback, on the
 * application's executor if there is one, and warns of a callback that {@linkplain BlockingWatch blocks} or {@linkplain
 * StageWatch stalls}. Thread-safe.
 */
public final class CallbackNode implements RaftNode, ReportHandler {
    /** How often {@link #check} must be called. Counting checks instead of time ignores a pause of the process. */
    public static final Duration CHECK_INTERVAL = Duration.ofMillis(500);

    /** How long the application may accept no message before that counts as a mistake. A disk can stall for seconds. */
    static final int STALL_SECONDS = 10;

    /** The first check may follow the start of a stall immediately. */
    static final long STALL_CHECKS = 1 + Duration.ofSeconds(STALL_SECONDS).dividedBy(CHECK_INTERVAL);

    private final RateLimitedLogger log;
    private final BlockingWatch blocking;
    private final StageWatch stages;
    private final RaftCallback callback;
    private final ChargeLedger ledger;

    /** Null if the callback runs on the transport's threads. */
    private final @Nullable CallbackScheduler scheduler;

    /** A snapshot may occupy the executor for long, which is not a stall. */
    private volatile boolean isProcessingSnapshot;

    // Owned by the timer.
    private long checkedProgress;
    private int stalledChecks;
    private Instant lastProgress = Instant.now();

    /**
     * @param pool the transport's executor
     * @param supervisor wraps each task for the application's executor
     */
    public CallbackNode(
            RaftCallback callback,
            Optional<Executor> executor,
            Executor pool,
            UnaryOperator<Runnable> supervisor,
            ChargeLedger ledger,
            LongSupplier clock) {
        this.callback = callback;
        this.ledger = ledger;
        log = new RateLimitedLogger(CallbackNode.class, clock);
        blocking = new BlockingWatch(clock);
        stages = new StageWatch(clock);
        scheduler = executor.map(present -> {
                    Executor watched = blocking.ofExecute(task -> present.execute(supervisor.apply(task)));
                    BooleanSupplier isShutDown =
                            () -> present instanceof ExecutorService service && service.isShutdown();
                    return new CallbackScheduler(watched, isShutDown, pool, clock);
                })
                .orElse(null);
    }

    public boolean hasExecutor() {
        return scheduler != null;
    }

    @Override
    public Dispatcher openDispatcher(Dispatcher.Context context, Dispatcher.Handler handler) {
        return scheduler == null
                ? new DirectDispatcher(context, handler)
                : new ExecutorDispatcher(scheduler, context, handler);
    }

    /** Runs a method that processes a post or snapshot on the callback's thread, with the priority of its message. */
    public CompletionStage<Void> call(Envelope envelope, Callable<CompletionStage<Void>> method) throws Exception {
        if (scheduler == null) {
            return method.call();
        }
        Message message = envelope.message();
        boolean isSnapshot = message.getType() == MessageType.MsgSnap;
        var call =
                new QueuedCall(message, isSnapshot ? () -> callForSnapshot(method) : method, new CompletableFuture<>());
        scheduler.add(call, QueuedMessage.isBulk(envelope));
        return call.result();
    }

    private CompletionStage<Void> callForSnapshot(Callable<CompletionStage<Void>> method) throws Exception {
        isProcessingSnapshot = true;
        try {
            return method.call();
        } finally {
            isProcessingSnapshot = false;
        }
    }

    /** Begins a call, which may block only if it runs on the application's executor. */
    private BlockingWatch.Call begin() {
        return hasExecutor() ? BlockingWatch.Call.UNWATCHED : blocking.begin();
    }

    /** Must be called by the handler of a dispatcher, or through {@link #call}. */
    @Override
    public CompletionStage<Void> process(Envelope envelope) throws Exception {
        BlockingWatch.Call call = begin();
        try {
            CompletionStage<Void> accepted = ChargeLedger.IS_ENABLED
                    ? ledger.during(() -> callback.process(envelope))
                    : callback.process(envelope);
            return stages.watch(envelope, requireStage(accepted));
        } finally {
            call.end();
        }
    }

    private static CompletionStage<Void> requireStage(CompletionStage<Void> result) {
        return Objects.requireNonNull(result, "RaftCallback.process returned null");
    }

    @Override
    public CompletionStage<Void> processPost(Envelope envelope) throws Exception {
        return call(envelope, () -> process(envelope));
    }

    @Override
    public boolean isIdRemoved(MemberId id) {
        BlockingWatch.Call call = blocking.begin();
        try {
            return callback.isIdRemoved(id);
        } finally {
            call.end();
        }
    }

    @Override
    public CompletionStage<Void> processSnapshot(Envelope snapshot, SnapshotFile file) throws IOException {
        return file.store(stored -> call(stored, () -> processStored(stored)));
    }

    /** Processes a MsgSnap whose data has been stored. Must be called through {@link #call}. */
    public CompletionStage<Void> processStored(Envelope snapshot) throws Exception {
        BlockingWatch.Call call = begin();
        try {
            return requireStage(
                    ChargeLedger.IS_ENABLED
                            ? ledger.during(() -> callback.processSnapshot(snapshot))
                            : callback.processSnapshot(snapshot));
        } finally {
            call.end();
        }
    }

    @Override
    public void reportUnreachable(MemberId peer, DropReason cause) {
        report(() -> callback.reportUnreachable(peer));
    }

    @Override
    public CompletionStage<Void> reportDown(MemberId peer) {
        report(() -> callback.reportDown(peer));
        return RaftCallback.ACCEPTED;
    }

    @Override
    public void reportDropped(MemberId peer, long group, DropReason cause) {
        report(() -> callback.reportDropped(peer, group, cause));
    }

    @Override
    public void reportSnapshot(Envelope snapshot, SnapshotStatus status) {
        report(() -> callback.reportSnapshot(snapshot, status));
    }

    @Override
    public void reportRemoved(RemovedMemberException cause) {
        report(() -> callback.reportRemoved(cause));
    }

    private void report(Runnable method) {
        BlockingWatch.Call call = begin();
        try {
            method.run();
        } finally {
            call.end();
        }
    }

    @Override
    public Optional<Executor> reportExecutor() {
        return scheduler == null ? Optional.empty() : Optional.of(scheduler::report);
    }

    /** Stops delivering messages on the executor, and fails the calls that wait for it. Reports are still delivered. */
    public void close() {
        if (scheduler != null) {
            scheduler.close();
        }
    }

    /**
     * Waits until the executor has accepted a task for the reports so far, so that it may be shut down. Does not wait
     * for that task to run. Call after {@link #close}.
     */
    public void flush(long millis) {
        if (scheduler != null) {
            scheduler.flush(millis);
        }
    }

    /**
     * Warns if the callback has begun to block or stall. Call from one timer, while the transport is running.
     *
     * @param peers the current peers and remotes
     * @return since when a peer's messages have been waiting for the node, if that counts as a mistake
     */
    public Function<MemberId, Optional<Instant>> check(Set<MemberId> peers) {
        blocking.check();
        Map<MemberId, Instant> stalledStages = stages.check(peers);
        Optional<Instant> stalledExecutor = Optional.ofNullable(scheduler).flatMap(this::checkExecutor);
        return peer -> Optional.ofNullable(stalledStages.get(peer)).or(() -> stalledExecutor);
    }

    /** Returns whether work other than a snapshot is waiting for the executor or running on it. */
    boolean isExecutorBusy() {
        return scheduler != null && scheduler.isScheduled() && !isProcessingSnapshot;
    }

    private Optional<Instant> checkExecutor(CallbackScheduler executor) {
        long progress = executor.endedTasks();
        stalledChecks = isExecutorBusy() && progress == checkedProgress ? stalledChecks + 1 : 0;
        checkedProgress = progress;
        if (stalledChecks == 0) {
            lastProgress = Instant.now();
        }
        if (stalledChecks == STALL_CHECKS) {
            log.warn(
                    "the callback executor has not completed a call for {} s, so no message reaches Raft; a method"
                            + " must not wait for other members (return a stage instead), and the executor needs a"
                            + " free thread and must not discard tasks",
                    STALL_SECONDS);
        }
        return stalledChecks >= STALL_CHECKS ? Optional.of(lastProgress) : Optional.empty();
    }
}
