package dev.rafthttp.microraft;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.concurrent.FatalErrors;
import dev.rafthttp.microraft.internal.RestoredClusters;
import dev.rafthttp.microraft.internal.SharedStore;
import dev.rafthttp.microraft.internal.node.ManagedNode;
import dev.rafthttp.microraft.internal.node.NodeHost;
import dev.rafthttp.microraft.internal.node.NodeMessage;
import dev.rafthttp.microraft.internal.node.Payload;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.EntryType;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.RaftNode.RaftNodeBuilder;
import io.microraft.RaftNodeStatus;
import io.microraft.report.RaftNodeReport;
import java.io.IOException;
import java.util.Collection;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects one {@link ManagedNode} to its member's link and store. A {@link MicroRaftMember} has one replica, and {@link
 * MicroRaftGroups} has one for each group. Thread-safe, and only the constructor blocks.
 */
final class Replica implements NodeHost {
    private static final Logger LOG = LoggerFactory.getLogger(Replica.class);

    private final Host host;
    private final long group;
    private final ReplicaStorage storage;
    private final ReplicaMessages messages;
    private final ReplicaProblems problems;
    private final NodeExecutor executor;
    private final ManagedNode node;
    private final @Nullable GroupPeers peers;

    /** Null unless the store is shared. */
    private final SharedStore.@Nullable Log log;

    /** The peers that have sent nothing since the node was told that they are unreachable. */
    private final Set<MemberId> reported = ConcurrentHashMap.newKeySet();

    /** The index of the entry or snapshot that the codec could not read, or 0. */
    private final AtomicLong unreadableIndex = new AtomicLong();

    /**
     * Reads the stored state, and builds the node without starting it.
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
        this.group = group;
        this.storage = storage;
        this.peers = peers;
        Object groupId = group == Envelope.NO_GROUP ? host.cluster() : group;
        messages = new ReplicaMessages(groupId);
        problems = new ReplicaProblems(host, group);
        executor = host.threads().newNodeExecutor();
        ReplicaStorage.Opened opened = storage.open(host, group);
        log = opened.store() instanceof SharedStore.Log shared ? shared : null;
        try {
            node = new ManagedNode(this, groupId, executor, opened.store(), opened.restored(), options);
            checkIdentity();
            if (group == Envelope.NO_GROUP && RestoredClusters.isRestored(host.cluster())) {
                checkFounding(opened.restored() != null);
            }
        } catch (Throwable e) {
            closeLog();
            throw e;
        }
    }

    private void checkIdentity() {
        MemberId member = host.memberOf(id());
        if (!member.equals(host.id())) {
            throw new IllegalArgumentException(
                    node.name() + " belongs to member " + member + ", not to local member " + host.id());
        }
        if (log != null) {
            log.checkReplica(node.node().getLocalEndpoint());
        }
    }

    /** A restore leaves one founder, with data. Any other could be elected beside it, and start a second history. */
    private void checkFounding(boolean hasData) {
        RaftNode raft = node.node();
        Collection<RaftEndpoint> founders = raft.getInitialMembers().getMembers();
        if (founders.contains(raft.getLocalEndpoint()) && (!hasData || founders.size() > 1)) {
            throw new IllegalArgumentException("cannot found cluster " + host.cluster() + " as member " + host.id()
                    + (hasData ? ", whose data has " + founders.size() + " founders" : ", which has no data")
                    + ": a restore has founded it with one member; pass only that member as a founder, and add the"
                    + " others as learners with new stores. If it has lost its data, replace it under a new ID");
        }
    }

    private long id() {
        return MemberEndpoint.idOf(node.node().getLocalEndpoint());
    }

    ManagedNode node() {
        return node;
    }

    /** Starts the node. The future completes on its executor. */
    CompletableFuture<RaftNode> start() {
        storage.markUsed();
        executor.watch(node);
        host.clearProblem(group);
        return node.start();
    }

    /** Releases the store of a node that will never start. One that has started does so when it terminates. */
    void discardIfUnstarted() {
        if (!node.isStarted()) {
            closeLog();
        }
    }

    private void closeLog() {
        if (log != null) {
            log.close();
        }
    }

    /**
     * Delivers a message to the node. Messages addressed to another incarnation of the replica are ignored here,
     * because MicroRaft does not check the recipient.
     *
     * @return a stage that is incomplete while too much waits for the node
     */
    CompletionStage<Void> process(Envelope envelope) throws IOException {
        Message message = envelope.message();
        if (message.getTo() != id()) {
            return RaftCallback.ACCEPTED;
        }
        reported.remove(envelope.peer());
        NodeMessage converted = messages.read(message);
        if (!node.isStopped()) {
            checkReadable(message, converted);
        }
        long bytes = message.getSerializedSize() + (1L + message.getEntriesCount()) * Payload.FRAMING_BYTES;
        return node.deliver(converted, bytes);
    }

    /** Keeps what this member's codec cannot read out of its log. It then stays behind until it is upgraded. */
    private void checkReadable(Message message, NodeMessage converted) throws IOException {
        long index = message.getSnapshot().getMetadata().getIndex();
        try {
            if (message.getType() == MessageType.MsgApp) {
                for (Entry entry : message.getEntriesList()) {
                    index = entry.getIndex();
                    if (entry.getType() == EntryType.EntryNormal) {
                        Objects.requireNonNull(shared().codec().read(entry.getData()), "it was decoded as null");
                    }
                    clearProblemIf(entry.getIndex() == unreadableIndex.get());
                }
            } else if (converted instanceof NodeMessage.Snapshot snapshot) {
                for (Payload chunk : snapshot.chunks()) {
                    shared().codec().readChunk(chunk.bytes());
                }
            }
        } catch (Throwable failure) {
            unreadableIndex.set(index);
            String what = message.getType() == MessageType.MsgApp ? "entry " : "the snapshot at entry ";
            setProblem(
                    Problem.CODEC,
                    node.name() + " stays behind, because its codec cannot read " + what + index + ": " + failure);
            throw failure;
        }
    }

    private void clearProblemIf(boolean isSolved) {
        if (isSolved && unreadableIndex.getAndSet(0) != 0) {
            setProblem(Problem.CODEC, null);
        }
    }

    /** The transport repeats its report while it drops messages, but the node needs only one for each loss of contact. */
    void reportUnreachable(MemberId member) {
        if (reported.add(member)) {
            node.reportUnreachable(replicasOf(member));
        }
    }

    void reportDown(MemberId member) {
        node.reportDown(replicasOf(member));
    }

    private Predicate<RaftEndpoint> replicasOf(MemberId member) {
        return replica -> memberOf(replica).equals(member);
    }

    private MemberId memberOf(RaftEndpoint replica) {
        return host.memberOf(MemberEndpoint.idOf(replica));
    }

    /** Transfers the leadership if the node leads. The future never fails. */
    CompletableFuture<Void> transferLeadership() {
        return node.transferLeadership()
                .orTimeout(node.node().getConfig().getLeaderHeartbeatTimeoutSecs(), TimeUnit.SECONDS)
                .handle((done, failure) -> {
                    if (failure != null) {
                        LOG.warn("{} failed to transfer its leadership: {}", node.name(), failure.toString());
                    }
                    return null;
                });
    }

    @Override
    public Shared shared() {
        return host.shared();
    }

    @Override
    public CompletionStage<?> send(RaftEndpoint target, NodeMessage message) {
        if (!host.isStarted()) {
            return RaftCallback.ACCEPTED;
        }
        try {
            Envelope envelope = new Envelope(memberOf(target), group, messages.write(target, message));
            if (message instanceof NodeMessage.Snapshot && host.link() instanceof ManagedLink link) {
                return SnapshotMessages.send(link.transport(), envelope, maxMessageBytes(target));
            }
            host.link().send(envelope);
        } catch (Throwable failure) {
            FatalErrors.report(failure);
            // Raft tolerates the loss, and sends the message again.
            LOG.error("{} failed to send a message to {}", node.name(), target, failure);
        }
        return RaftCallback.ACCEPTED;
    }

    @Override
    public long maxMessageBytes(RaftEndpoint target) {
        return host.limits().of(memberOf(target));
    }

    @Override
    public boolean canUpload() {
        return host.link().managed().isPresent();
    }

    @Override
    public boolean knowsLimits() {
        return host.limits().isKnown();
    }

    @Override
    public boolean wasUnreachable(RaftEndpoint replica, long nanos) {
        return host.wasUnreachable(memberOf(replica), nanos);
    }

    @Override
    public Optional<RaftEndpoint> chooseSuccessor(Collection<RaftEndpoint> candidates) {
        return host.successors().choose(candidates);
    }

    @Override
    public boolean isThreadWanted() {
        return host.threads().hasBacklog();
    }

    @Override
    public void setProblem(Problem kind, @Nullable String text) {
        problems.set(kind, text);
    }

    @Override
    public void onReport(RaftNodeReport report) {
        if (report.getStatus() == RaftNodeStatus.TERMINATED) {
            executor.onTermination();
            problems.clear();
        }
        long unreadable = unreadableIndex.get();
        clearProblemIf(unreadable != 0 && report.getLog().getCommitIndex() >= unreadable);
        if (peers != null) {
            peers.follow(report);
        }
    }
}
