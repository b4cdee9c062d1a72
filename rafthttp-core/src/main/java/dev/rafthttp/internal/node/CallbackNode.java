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
    private final RaftCallback watched;

    /** For posts and snapshots. The messages of streams have already passed the handoff in a {@link Dispatcher}. */
    private final RaftCallback handedOff;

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
        log = new RateLimitedLogger(CallbackNode.class, clock);
        blocking = new BlockingWatch(clock);
        stages = new StageWatch(LedgerCallback.wrap(callback, ledger), clock);
        onExecutor = executor.map(present -> {
            Executor watched = blocking.ofExecute(task -> present.execute(supervisor.apply(task)));
            BooleanSupplier isShutDown = () -> present instanceof ExecutorService service && service.isShutdown();
            return new ExecutorHandoff(new TurnScheduler(watched, isShutDown, pool, clock), clock);
        });
        handoff = Handoff.of(onExecutor, pool, clock);
        watched = executor.isPresent() ? blocking.ofIsIdRemoved(stages) : blocking.ofAllMethods(stages);
        handedOff = handoff.wrap(watched);
    }

    /** Returns the application's callback. Only {@code isIdRemoved} may be called without the {@link #handoff}. */
    public RaftCallback callback() {
        return watched;
    }

    public Handoff handoff() {
        return handoff;
    }

    @Override
    public CompletionStage<Void> process(Envelope envelope) throws Exception {
        return watched.process(envelope);
    }

    @Override
    public CompletionStage<Void> processPost(Envelope envelope) throws Exception {
        return handedOff.process(envelope);
    }

    @Override
    public boolean isIdRemoved(MemberId id) {
        return watched.isIdRemoved(id);
    }

    @Override
    public CompletionStage<Void> processSnapshot(Envelope snapshot, SnapshotFile file) throws IOException {
        return file.store(handedOff::processSnapshot);
    }

    @Override
    public void reportUnreachable(MemberId peer, DropReason cause) {
        watched.reportUnreachable(peer);
    }

    @Override
    public void reportDropped(MemberId peer, long group, DropReason cause) {
        watched.reportDropped(peer, group, cause);
    }

    @Override
    public void reportSnapshot(Envelope snapshot, SnapshotStatus status) {
        watched.reportSnapshot(snapshot, status);
    }

    @Override
    public void reportRemoved(RemovedMemberException cause) {
        watched.reportRemoved(cause);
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
