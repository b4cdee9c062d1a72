package dev.rafthttp.internal.peer.context;

import dev.rafthttp.ServerVersion;
import dev.rafthttp.internal.concurrent.Scheduler;
import dev.rafthttp.internal.concurrent.WriteScheduler;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.events.Listeners;
import dev.rafthttp.internal.health.RaftReports;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.node.Handoff;
import dev.rafthttp.internal.node.LocalNode;
import dev.rafthttp.internal.node.RaftNode;
import dev.rafthttp.internal.node.RelayHooks;
import dev.rafthttp.spi.TransportListener;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;

/**
 * The dependencies shared by all peers of a transport.
 *
 * @param raft the node that the transport was built with. Messages are delivered through {@code node} instead
 * @param node tracks the attached Raft node
 * @param handoff moves received messages to the thread on which the node expects them
 * @param reports delivers all other events to the Raft node
 * @param executor runs reports, backlogged proposals and the write scheduler. It must start a task even while others
 *     block, and must never reject one
 * @param writeScheduler runs the mailbox turns that are not run by the posting thread
 * @param random a thread-safe source of jitter
 */
public record PeerEnvironment(
        TransportConfig config,
        RaftNode raft,
        LocalNode node,
        Handoff handoff,
        RaftReports reports,
        Scheduler scheduler,
        Executor executor,
        WriteScheduler writeScheduler,
        RandomGenerator random,
        Listeners listeners,
        RelayHooks hooks) {

    /** Creates the environment of a new transport. */
    public PeerEnvironment(
            TransportConfig config,
            RaftNode raft,
            Scheduler scheduler,
            Executor executor,
            RandomGenerator random,
            List<TransportListener> listeners,
            RelayHooks hooks) {
        this(
                config,
                raft,
                new LocalNode(UUID.randomUUID().toString(), raft),
                Handoff.of(raft.onExecutor(), executor, scheduler::nanoTime),
                raft.reportExecutor()
                        .map(serial -> RaftReports.on(serial, raft, scheduler))
                        .orElseGet(() -> new RaftReports(raft, executor, scheduler)),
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
