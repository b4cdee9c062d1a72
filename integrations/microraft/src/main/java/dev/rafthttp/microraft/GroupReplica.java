package dev.rafthttp.microraft;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransport;
import io.microraft.RaftNode;
import io.microraft.RaftNode.RaftNodeBuilder;
import io.microraft.RaftNodeStatus;
import io.microraft.model.RaftModelFactory;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.report.RaftNodeReport.RaftNodeReportReason;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.LongFunction;

/** One group's Raft node within {@link MicroRaftGroups}. Wraps the node's messages in envelopes. Thread-safe. */
final class GroupReplica {
    private static final RaftModelFactory MODELS = new DefaultRaftModelFactory();

    private final RaftNode node;
    private final MicroRaftCallback callback;
    private final LeadershipTransfer transfer;
    private final CompletableFuture<Void> terminating = new CompletableFuture<>();

    /** State shared by all replicas on a member. */
    record Host(
            MemberId id,
            RaftTransport transport,
            OperationCodec operations,
            LongFunction<MemberId> memberOf,
            Set<MemberId> reachable) {}

    GroupReplica(Host host, long group, RaftNodeBuilder options, ScheduledExecutorService thread) {
        RaftpbMapping mapping = new RaftpbMapping(group, MODELS, host.operations);
        callback = new MicroRaftCallback(host.id, mapping, removed -> {}, id -> false, host.reachable);
        MicroRaftTransport transport = MicroRaftTransport.of(callback, host.transport, group, host.memberOf);
        node = options.setGroupId(group)
                .setModelFactory(MODELS)
                .setTransport(transport)
                .setExecutor(new NodeExecutor(thread, () -> terminating.complete(null)))
                .build();
        MemberId member = host.memberOf.apply(id());
        if (!member.equals(host.id)) {
            throw new IllegalArgumentException(
                    "replica " + node.getLocalEndpoint() + " of group " + Long.toUnsignedString(group)
                            + " belongs to member " + member + ", not to local member " + host.id);
        }
        callback.attach(node);
        transfer = new LeadershipTransfer(node, transport);
    }

    /**
     * Starts the node, without blocking.
     *
     * @param terminated called once when the node has terminated for any reason, and no longer uses its store
     */
    CompletableFuture<RaftNode> start(Runnable terminated) {
        // MicroRaft notifies the executor and the store in a random order, and after a failed start perhaps neither.
        terminating.thenCompose(begun -> node.terminate()).thenRun(terminated);
        return node.start()
                .whenComplete((started, failure) -> {
                    if (failure != null) {
                        terminating.complete(null);
                    }
                })
                .thenApply(started -> node);
    }

    boolean isTerminated() {
        return RaftNodeStatus.isTerminal(node.getStatus());
    }

    CompletableFuture<Void> transferLeadership() {
        return transfer.start();
    }

    RaftNode node() {
        return node;
    }

    /** Returns whether MicroRaft terminated the node after a fatal failure. The node must have terminated. */
    boolean hasFailed() {
        // A terminated node returns its last report at once. The builder's report listener belongs to the user.
        return node.getReport().join().getResult().getReason() == RaftNodeReportReason.FATAL_FAILURE;
    }

    private long id() {
        return MemberEndpoint.idOf(node.getLocalEndpoint());
    }

    /**
     * Delivers a message to the node. Messages addressed to another incarnation of the replica are ignored here,
     * because MicroRaft does not check the recipient.
     */
    void process(Envelope envelope) throws IOException {
        if (envelope.message().getTo() == id()) {
            callback.process(envelope);
        }
    }
}
