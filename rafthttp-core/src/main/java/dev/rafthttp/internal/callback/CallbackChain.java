package dev.rafthttp.internal.callback;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.config.TransportHooks;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The decorators between the transport and an application's callback, in this order: {@link BlockingWatch}, {@link
 * CallbackQueue} if the application has an executor, and {@link StageWatch}. Thread-safe.
 */
public final class CallbackChain implements TransportHooks {
    /** How often {@link #check} must be called. Counting checks instead of time ignores a pause of the process. */
    public static final Duration CHECK_INTERVAL = Duration.ofMillis(500);

    /** How long the application may accept no message before that counts as a mistake. A disk can stall for seconds. */
    static final int STALL_SECONDS = 10;

    /** The first check may follow the start of a stall immediately. */
    static final long STALL_CHECKS = 1 + Duration.ofSeconds(STALL_SECONDS).dividedBy(CHECK_INTERVAL);

    private final BlockingWatch blocking;
    private final Optional<CallbackQueue> queue;
    private final StageWatch stages;
    private volatile @Nullable PeerRegistry peers;

    public CallbackChain(
            RaftCallback callback, Optional<Executor> executor, TransportConfig config, LongSupplier clock) {
        stages = new StageWatch(LedgerCallback.wrap(callback, config.memory().ledger()), clock);
        queue = executor.map(present -> new CallbackQueue(stages, present, config, this::peer, clock));
        blocking = new BlockingWatch(queue.<RaftCallback>map(present -> present).orElse(stages), clock);
    }

    /** Returns the callback for the transport, which must also use this object as its hooks. */
    public RaftCallback first() {
        return blocking;
    }

    /** Sets the peers whose counters and status the decorators update. Call before the transport starts. */
    public void attach(PeerRegistry registry) {
        peers = registry;
    }

    private Optional<Peer> peer(MemberId id) {
        return Optional.ofNullable(peers).flatMap(registry -> registry.find(id));
    }

    /**
     * Reports are passed on as tasks, not as calls, so that those still waiting for a slow node are coalesced. They go
     * through the standard executor first, because they may originate inside {@code send}.
     */
    @Override
    public Executor reportExecutor(Executor standard) {
        Consumer<Runnable> target =
                queue.<Consumer<Runnable>>map(present -> present::report).orElse(blocking::report);
        return report -> standard.execute(() -> target.accept(report));
    }

    /** Warns of new mistakes, and updates the peers' status. Call from one timer, while the transport is running. */
    public void check() {
        blocking.check();
        queue.ifPresent(CallbackQueue::check);
        List<Peer> all = Optional.ofNullable(peers).map(PeerRegistry::all).orElse(List.of());
        Map<MemberId, Instant> stalledStages = stages.check(all);
        Optional<Instant> stalledExecutor = queue.flatMap(CallbackQueue::stalledSince);
        for (Peer peer : all) {
            Optional<Instant> stalledStage = Optional.ofNullable(stalledStages.get(peer.id()));
            peer.stats().stalledSince(stalledStage.or(() -> stalledExecutor));
        }
    }

    /**
     * Drops the messages that wait for the application's executor, if it has one.
     *
     * @param stopReceiving runs first in that case, so that no further message is acknowledged and then dropped
     */
    public void close(Runnable stopReceiving) {
        queue.ifPresent(present -> {
            stopReceiving.run();
            present.close();
        });
    }
}
