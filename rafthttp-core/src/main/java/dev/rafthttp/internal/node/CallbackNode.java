package dev.rafthttp.internal.node;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.memory.ChargeLedger;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;

/**
 * The node of an application. It calls the application's callback, and warns of the application's mistakes. Calls pass
 * a {@link Handoff}, a {@link BlockingWatch} and a {@link StageWatch}. Thread-safe.
 */
public final class CallbackNode implements RaftNode {
    /** How often {@link #check} must be called. Counting checks instead of time ignores a pause of the process. */
    public static final Duration CHECK_INTERVAL = Duration.ofMillis(500);

    /** How long the application may accept no message before that counts as a mistake. A disk can stall for seconds. */
    static final int STALL_SECONDS = 10;

    /** The first check may follow the start of a stall immediately. */
    static final long STALL_CHECKS = 1 + Duration.ofSeconds(STALL_SECONDS).dividedBy(CHECK_INTERVAL);

    private final RateLimitedLogger log;
    private final BlockingWatch blocking;
    private final StageWatch stages;
    private final Optional<ExecutorHandoff> onExecutor;
    private final Handoff handoff;
    private final RaftCallback callback;
    private final ChargeLedger ledger;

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
        onExecutor = executor.map(present -> {
            Executor watched = blocking.ofExecute(task -> present.execute(supervisor.apply(task)));
            BooleanSupplier isShutDown = () -> present instanceof ExecutorService service && service.isShutdown();
            return new ExecutorHandoff(new TurnScheduler(watched, isShutDown, pool, clock), clock);
        });
        handoff = Handoff.of(onExecutor, pool, clock);
    }

    public Handoff handoff() {
        return handoff;
    }

    /** Begins a call, which may block only if it runs on the application's executor. */
    private BlockingWatch.Call begin() {
        return onExecutor.isPresent() ? BlockingWatch.Call.UNWATCHED : blocking.begin();
    }

    /** The message must have passed the {@link #handoff}. */
    @Override
    public CompletionStage<Void> process(Envelope envelope) throws Exception {
        BlockingWatch.Call call = begin();
        try {
            return stages.watch(
                    envelope,
                    ChargeLedger.IS_ENABLED
                            ? ledger.during(() -> callback.process(envelope))
                            : callback.process(envelope));
        } finally {
            call.end();
        }
    }

    @Override
    public CompletionStage<Void> processPost(Envelope envelope) throws Exception {
        return handoff.call(envelope, () -> process(envelope));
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
        return file.store(stored -> handoff.call(stored, () -> processStored(stored)));
    }

    /** Processes a MsgSnap whose data has been stored. The message must have passed the {@link #handoff}. */
    public CompletionStage<Void> processStored(Envelope snapshot) throws Exception {
        BlockingWatch.Call call = begin();
        try {
            return ChargeLedger.IS_ENABLED
                    ? ledger.during(() -> callback.processSnapshot(snapshot))
                    : callback.processSnapshot(snapshot);
        } finally {
            call.end();
        }
    }

    @Override
    public void reportUnreachable(MemberId peer, DropReason cause) {
        report(() -> callback.reportUnreachable(peer));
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
    public Optional<ExecutorHandoff> onExecutor() {
        return onExecutor;
    }

    @Override
    public Optional<Executor> reportExecutor() {
        return onExecutor.map(ExecutorHandoff::reportExecutor);
    }

    @Override
    public Function<MemberId, Optional<Instant>> check(Set<MemberId> peers) {
        blocking.check();
        Map<MemberId, Instant> stalledStages = stages.check(peers);
        Optional<Instant> stalledExecutor = onExecutor.flatMap(this::checkExecutor);
        return peer -> Optional.ofNullable(stalledStages.get(peer)).or(() -> stalledExecutor);
    }

    private Optional<Instant> checkExecutor(ExecutorHandoff executor) {
        long progress = executor.progress();
        stalledChecks = executor.isBusy() && progress == checkedProgress ? stalledChecks + 1 : 0;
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
