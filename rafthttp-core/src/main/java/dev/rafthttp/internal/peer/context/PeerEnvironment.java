package dev.rafthttp.internal.peer.context;

import dev.rafthttp.MemberId;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.internal.concurrent.Scheduler;
import dev.rafthttp.internal.concurrent.WriteScheduler;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.events.Listeners;
import dev.rafthttp.internal.health.RaftReports;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.node.LocalNode;
import dev.rafthttp.internal.node.RaftNode;
import dev.rafthttp.internal.node.RelayHooks;
import dev.rafthttp.internal.node.ReportHandler;
import dev.rafthttp.spi.TransportListener;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The dependencies shared by all peers of a transport.
 *
 * @param node tracks the attached Raft node
 * @param isRemoved asks the application whether a member has been removed
 * @param reports calls the application's {@link ReportHandler}
 * @param executor runs reports, backlogged proposals and the write scheduler. It must start a task even while others
 *     block, and must never reject one
 * @param writeScheduler runs the mailbox events that are not run by the posting thread
 * @param random a thread-safe source of jitter
 */
public record PeerEnvironment(
        TransportConfig config,
        LocalNode node,
        Predicate<MemberId> isRemoved,
        RaftReports reports,
        Scheduler scheduler,
        Executor executor,
        WriteScheduler writeScheduler,
        RandomGenerator random,
        Listeners listeners,
        RelayHooks hooks) {

    /**
     * Creates the environment of a new transport.
     *
     * @param node the node that is attached at first, or null for none
     */
    public PeerEnvironment(
            TransportConfig config,
            @Nullable RaftNode node,
            ReportHandler handler,
            Scheduler scheduler,
            Executor executor,
            RandomGenerator random,
            List<TransportListener> listeners,
            RelayHooks hooks) {
        this(
                config,
                new LocalNode(UUID.randomUUID().toString(), node),
                handler::isIdRemoved,
                handler.reportExecutor()
                        .map(serial -> RaftReports.on(serial, handler, scheduler))
                        .orElseGet(() -> new RaftReports(handler, executor, scheduler)),
                scheduler,
                executor,
                WriteScheduler.ofProcessors(executor, scheduler),
                random,
                new Listeners(List.copyOf(listeners), scheduler),
                hooks);
    }

    public MemoryBudget memory() {
        return config.memory();
    }

    /** Returns the etcd version announced to peers, which may change over time. */
    public ServerVersion announcedVersion() {
        return hooks.announcedVersion().orElse(config.serverVersion());
    }
}
