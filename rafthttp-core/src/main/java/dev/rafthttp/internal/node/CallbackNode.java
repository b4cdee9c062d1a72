package dev.rafthttp.internal.node;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.memory.ChargeLedger;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;

/**
 * Assembles what lies between the library and an application's callback, and warns of the application's mistakes. Calls
 * pass a {@link Handoff}, a {@link BlockingWatch} and a {@link StageWatch}. Thread-safe.
 */
public final class CallbackNode {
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
        handoff = onExecutor.isPresent() ? onExecutor.get() : new Handoff.Direct(pool, clock);
        watched = executor.isPresent() ? blocking.ofIsIdRemoved(stages) : blocking.ofAllMethods(stages);
    }

    /** Returns the application's callback. Only {@code isIdRemoved} may be called without the {@link #handoff}. */
    public RaftCallback callback() {
        return watched;
    }

    public Handoff handoff() {
        return handoff;
    }

    /**
     * Warns of new mistakes. Call from one timer, while the transport is running.
     *
     * @param peers the current peers and remotes
     * @return since when a peer's messages have been waiting for the application, if that counts as a mistake
     */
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

    /** Returns the handoff to the application's executor, if it has one. */
    public Optional<ExecutorHandoff> onExecutor() {
        return onExecutor;
    }
}
