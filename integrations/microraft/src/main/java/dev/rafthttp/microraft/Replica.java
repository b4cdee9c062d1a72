package dev.rafthttp.microraft;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.microraft.internal.SharedStore;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.RaftNode.RaftNodeBuilder;
import io.microraft.RaftNodeStatus;
import io.microraft.exception.RaftStoreException;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.lifecycle.RaftNodeLifecycleAware;
import io.microraft.model.RaftModelFactory;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.message.RaftMessage;
import io.microraft.persistence.RaftStore;
import io.microraft.persistence.RestoredRaftState;
import io.microraft.report.RaftNodeReport;
import io.microraft.report.RaftNodeReport.RaftNodeReportReason;
import io.microraft.report.RaftNodeReportListener;
import io.microraft.transport.Transport;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One MicroRaft node with everything that the adapter adds to it: the conversion of its messages, the check of its
 * operations, its readiness, and its leadership transfer. A {@link MicroRaftMember} has one, and {@link
 * MicroRaftGroups} has one for each group. Thread-safe, and no method blocks.
 */
final class Replica {
    private static final RaftModelFactory MODELS = new DefaultRaftModelFactory();

    private final Host host;
    private final ReplicaStorage storage;
    private final @Nullable GroupPeers peers;
    private final NodeExecutor executor;
    private final MicroRaftCallback callback;
    private final Sender sender;
    private final RaftNodeImpl raft;
    private final AppendBatcher batcher;
    private final RaftNode checked;
    private final CatchUp catchUp;
    private final LeadershipTransfer transfer;
    private final CompletableFuture<Boolean> terminated = new CompletableFuture<>();

    /** Null unless the store is shared. */
    private final @Nullable SyncBarrier barrier;

    /** The node's status cannot replace this, because it remains INITIAL while the node restores its state. */
    private volatile boolean isStarted;

    /** Remembers a call of {@link #terminate} before the start. A link that starts first may report a removal. */
    private volatile boolean isStopping;

    /**
     * Builds the node without starting it.
     *
     * @param group {@link Envelope#NO_GROUP} for the replica of a {@link MicroRaftMember}
     * @param peers follows this replica's membership, or null if the link's peers are independent of it
     */
    Replica(
            Host host,
            long group,
            ReplicaStorage storage,
            Consumer<RaftNodeBuilder> options,
            @Nullable GroupPeers peers) {
        this.host = host;
        this.storage = storage;
        this.peers = peers;
        Object groupId = group == Envelope.NO_GROUP ? host.cluster() : group;
        RaftpbMapping mapping = new RaftpbMapping(groupId, MODELS, host.operations());
        executor = host.threads().newNodeExecutor();
        callback = new MicroRaftCallback(host.id(), mapping, reportedToHost -> {}, host.contacts());
        sender = new Sender(MicroRaftTransport.of(callback, host, group));

        ReplicaStorage.Opened opened = storage.open(host, group);
        barrier = opened.store() instanceof SharedStore.Log log ? new SyncBarrier(log, sender) : null;
        try {
            raft = build(groupId, barrier == null ? opened.store() : barrier, opened.restored(), options);
            checkPlacement();
            if (opened.store() instanceof SharedStore.Log log) {
                log.checkReplica(raft.getLocalEndpoint());
            }
            Restoration.checkCapacity(raft);
        } catch (Throwable e) {
            discardIfUnstarted();
            throw e;
        }
        batcher = new AppendBatcher(raft, barrier == null ? sender::transmit : barrier::send);
        checked = new CheckedNode(raft, host);
        catchUp = new CatchUp(raft);
        transfer = new LeadershipTransfer(raft, sender, host.successors());
        callback.attach(raft, catchUp::deliver);
    }

    private RaftNodeImpl build(
            Object groupId,
            @Nullable RaftStore store,
            @Nullable RestoredRaftState restored,
            Consumer<RaftNodeBuilder> options) {
        RaftNodeBuilder builder = RaftNode.newBuilder().setExecutor(executor);
        if (store != null) {
            builder.setStore(store);
        }
        if (restored != null) {
            builder.setRestoredState(Restoration.withRoleOfSnapshot(restored, MODELS));
        }
        NodeOptions application = new NodeOptions(builder, restored);
        application.apply(options);
        return (RaftNodeImpl) builder.setGroupId(groupId)
                .setModelFactory(MODELS)
                .setTransport(sender)
                .setRaftNodeReportListener(new Reports(application.listener()))
                .build();
    }

    private void checkPlacement() {
        MemberId member = host.memberOf(id());
        if (!member.equals(host.id())) {
            throw new IllegalArgumentException(
                    Nodes.nameOf(raft) + " belongs to member " + member + ", not to local member " + host.id());
        }
    }

    private long id() {
        return MemberEndpoint.idOf(raft.getLocalEndpoint());
    }

    /** Returns the node for the application. */
    RaftNode node() {
        return checked;
    }

    /** Starts the node. The future completes on its executor. */
    CompletableFuture<RaftNode> start() {
        isStarted = true;
        storage.markUsed();
        executor.watch(raft);
        if (barrier != null) {
            barrier.start();
        }
        CompletableFuture<RaftNode> started = raft.start().thenApply(done -> checked);
        if (isStopping) {
            raft.terminate();
        }
        return started;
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

    boolean isCaughtUp() {
        return catchUp.isDone();
    }

    CompletableFuture<Void> transferLeadership() {
        return transfer.start();
    }

    /** Terminates the node, and returns a future that completes once it no longer uses its store. Idempotent. */
    CompletableFuture<Void> terminate() {
        isStopping = true;
        return isStarted ? raft.terminate().thenAccept(done -> {}) : CompletableFuture.completedFuture(null);
    }

    /** Releases the store of a node that will never start. One that has started does so when it terminates. */
    void discardIfUnstarted() {
        if (!isStarted) {
            releaseStore(false);
        }
    }

    private void releaseStore(boolean hasFailed) {
        if (barrier != null) {
            barrier.close(hasFailed);
        }
    }

    boolean isTerminated() {
        return Nodes.isTerminated(raft);
    }

    /**
     * Returns a future that completes when the node has terminated for any reason, and no longer uses its store. Its
     * value says whether the reason was a fatal failure.
     */
    CompletableFuture<Boolean> terminated() {
        return terminated;
    }

    private final class Sender implements Transport, SyncBarrier.Node {
        private final MicroRaftTransport transport;

        Sender(MicroRaftTransport transport) {
            this.transport = transport;
        }

        @Override
        public void send(@Nullable RaftEndpoint target, RaftMessage message) {
            if (target == null) {
                transmit(null, message);
            } else {
                batcher.send(target, message);
            }
        }

        @Override
        public void transmit(@Nullable RaftEndpoint target, RaftMessage message) {
            // A lagging member may request snapshot chunks from members that are not yet its peers.
            if (peers != null && target != null) {
                peers.add(target);
            }
            if (host.isStarted()) {
                transport.send(target, message);
            }
        }

        @Override
        public boolean isReachable(RaftEndpoint endpoint) {
            return transport.isReachable(endpoint);
        }

        @Override
        public @Nullable Object contactWith(RaftEndpoint target) {
            return host.contacts().get(host.memberOf(MemberEndpoint.idOf(target)));
        }

        @Override
        public boolean hasQuorumOfOne() {
            return raft.state().logReplicationQuorumSize() == 1;
        }

        @Override
        public boolean isThreadWanted() {
            return host.threads().hasBacklog();
        }

        @Override
        public void execute(Runnable task) {
            Nodes.execute(raft, task);
        }

        @Override
        public void fail(IOException cause) {
            raft.failNode(new RaftStoreException(cause.getMessage(), raft.getLeaderEndpoint(), cause));
        }
    }

    /** Reacts to the node's reports, and then passes them to the application's listener. */
    private final class Reports implements RaftNodeReportListener, RaftNodeLifecycleAware {
        private final RaftNodeReportListener listener;

        Reports(RaftNodeReportListener listener) {
            this.listener = listener;
        }

        @Override
        public void accept(RaftNodeReport report) {
            if (report.getStatus() == RaftNodeStatus.TERMINATED) {
                boolean hasFailed = report.getReason() == RaftNodeReportReason.FATAL_FAILURE;
                if (!hasFailed) {
                    batcher.flush();
                }
                releaseStore(hasFailed);
                // MicroRaft has yet to notify the store, and completes this future afterward.
                raft.terminate().thenRun(() -> terminated.complete(hasFailed));
            } else if (report.getReason() == RaftNodeReportReason.ROLE_CHANGE) {
                // The only voter of a group becomes its leader, and commits, without receiving any message.
                catchUp.update();
            } else if (barrier != null
                    && (report.getReason() == RaftNodeReportReason.TAKE_SNAPSHOT
                            || report.getReason() == RaftNodeReportReason.INSTALL_SNAPSHOT)) {
                barrier.onSnapshot(raft.state().log().snapshotEntry());
            }
            if (peers != null) {
                peers.follow(report);
            }
            listener.accept(report);
        }

        @Override
        public void onRaftNodeStart() {
            if (listener instanceof RaftNodeLifecycleAware aware) {
                aware.onRaftNodeStart();
            }
        }

        @Override
        public void onRaftNodeTerminate() {
            if (listener instanceof RaftNodeLifecycleAware aware) {
                aware.onRaftNodeTerminate();
            }
        }
    }
}
