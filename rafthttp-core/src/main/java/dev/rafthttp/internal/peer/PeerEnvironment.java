package dev.rafthttp.internal.peer;

import dev.rafthttp.RaftCallback;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.relay.StreamCoupler;
import dev.rafthttp.internal.stats.Listeners;
import dev.rafthttp.internal.stats.RaftReports;
import dev.rafthttp.internal.util.Scheduler;
import dev.rafthttp.spi.TransportListener;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.slf4j.event.Level;

/**
 * What all peers of a transport share.
 *
 * @param callback the Raft node, which takes messages
 * @param reports reports all other events to the Raft node
 * @param executor runs reports, proposals that Raft held, and the write scheduler. It must start a task even while others
 *     block. It must not reject a task, not even while the transport closes, when it may run the task on the caller's
 *     thread
 * @param writeScheduler runs the mailboxes that no posting thread runs
 * @param random for jitter. Thread-safe
 */
public record PeerEnvironment(
        TransportConfig config,
        RaftCallback callback,
        RaftReports reports,
        Scheduler scheduler,
        Executor executor,
        WriteScheduler writeScheduler,
        RandomGenerator random,
        Listeners listeners,
        StreamCoupler coupler) {

    /** The environment of a new transport. */
    public PeerEnvironment(
            TransportConfig config,
            RaftCallback callback,
            Scheduler scheduler,
            Executor executor,
            RandomGenerator random,
            List<TransportListener> listeners,
            StreamCoupler coupler) {
        this(
                config,
                callback,
                new RaftReports(callback, executor, scheduler),
                scheduler,
                executor,
                WriteScheduler.ofProcessors(executor, scheduler),
                random,
                new Listeners(
                        Stream.concat(Stream.of(coupler), listeners.stream()).toList(), scheduler),
                coupler);
    }

    public MemoryBudget memory() {
        return config.memory();
    }

    /** The etcd version that is announced to peers. In a relay it may change. */
    public ServerVersion announcedVersion() {
        return coupler.announcedVersion().orElse(config.serverVersion());
    }

    /** The level at which lost streams, failed dials and their consequences are logged. */
    public Level outageLevel() {
        return coupler.logsOutages() ? Level.DEBUG : Level.WARN;
    }
}
