package dev.rafthttp.kvstore.kv;

import com.google.protobuf.ByteString;
import dev.rafthttp.MemberId;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.kvstore.kv.proto.Command;
import dev.rafthttp.kvstore.kv.proto.Put;
import dev.rafthttp.kvstore.store.MemberDisk;
import dev.rafthttp.kvstore.store.MemoryDisk;
import dev.rafthttp.microraft.MemberEndpoint;
import dev.rafthttp.microraft.MicroRaftCallback;
import dev.rafthttp.microraft.MicroRaftTransport;
import dev.rafthttp.microraft.RaftpbMapping;
import io.microraft.Ordered;
import io.microraft.RaftConfig;
import io.microraft.RaftNode;
import io.microraft.RaftNode.RaftNodeBuilder;
import io.microraft.model.RaftModelFactory;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.persistence.RestoredRaftState;
import io.microraft.report.RaftLogStats;
import io.microraft.report.RaftNodeReport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One running member of the store: a Raft node with its disk, its map, and the link to its peers. Thread-safe.
 *
 * <p>Every future is completed, at the latest when the member is closed. It is completed on the member's Raft thread,
 * and may have MicroRaft's exceptions.
 */
public final class KvNode implements KvStore, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(KvNode.class);

    /**
     * The number of commits from one snapshot to the next. Small enough that a member that was away for a second needs
     * a snapshot. Large enough that the member can fetch the snapshot before the next one is taken, after which it
     * would have to start again.
     */
    public static final int SNAPSHOT_EVERY = 5_000;

    /**
     * MicroRaft counts in whole seconds and sends one heartbeat per second, so a shorter limit could not tolerate any
     * delay.
     */
    public static final int LEADER_TIMEOUT_SECONDS = 2;

    private static final RaftConfig RAFT_CONFIG = RaftConfig.newBuilder()
            .setLeaderHeartbeatPeriodSecs(1)
            .setLeaderHeartbeatTimeoutSecs(LEADER_TIMEOUT_SECONDS)
            .setLeaderElectionTimeoutMillis(500)
            .setCommitCountToTakeSnapshot(SNAPSHOT_EVERY)
            .build();

    private static final long START_TIMEOUT_SECONDS = 10;
    private static final long TERMINATE_TIMEOUT_SECONDS = 5;

    private final MemberEndpoint endpoint;
    private final PeerLink link;
    private final RaftLoop loop;
    private final RaftNode raft;
    private final KvStateMachine map = new KvStateMachine();
    private volatile int snapshotInstalls;
    private volatile long snapshotIndex;

    /** The last transfer of leadership. Guarded by this. */
    private CompletableFuture<Void> transfer = CompletableFuture.completedFuture(null);

    /**
     * Creates a member, without starting it. It continues with the state on the disk.
     *
     * @param group the members that replicate the store. If the disk has a group, that one is used instead
     * @param disk stays open when the member is closed
     * @param links creates the link to the peers, which is closed with the member
     * @param removed called when the member has been removed from its cluster, on a thread of the link. Raft then stops
     *     by itself
     * @param random makes the election timeouts of the members differ
     * @throws UncheckedIOException if the disk cannot be read
     */
    public KvNode(
            RaftGroup group,
            MemberId id,
            MemberDisk disk,
            PeerLink.Factory links,
            Consumer<RemovedMemberException> removed,
            Random random) {
        RaftModelFactory models = new DefaultRaftModelFactory();
        Object groupId = group.id();
        RaftpbMapping mapping = new RaftpbMapping(groupId, models, new KvOperations());
        MicroRaftCallback callback = new MicroRaftCallback(id, mapping, removed);
        endpoint = new MemberEndpoint(id);
        link = links.create(callback);
        loop = new RaftLoop(id);
        RaftNodeBuilder builder = RaftNode.newBuilder()
                .setGroupId(groupId)
                .setConfig(RAFT_CONFIG)
                .setExecutor(loop)
                .setTransport(new MicroRaftTransport(mapping, link::send, link::isReachable))
                .setStateMachine(map)
                .setStore(disk)
                .setModelFactory(models)
                .setRandom(random)
                .setRaftNodeReportListener(this::reported);
        restored(disk)
                .ifPresentOrElse(
                        builder::setRestoredState,
                        () -> builder.setLocalEndpoint(endpoint).setInitialGroupMembers(group.endpoints()));
        raft = builder.build();
        callback.attach(raft);
    }

    /** Creates a member whose disk is in memory, in a group from which no member is removed. */
    public static KvNode inMemory(RaftGroup group, MemberId id, PeerLink.Factory links) {
        MemoryDisk disk = new MemoryDisk(new DefaultRaftModelFactory());
        return new KvNode(group, id, disk, links, removed -> {}, new Random());
    }

    private static Optional<RestoredRaftState> restored(MemberDisk disk) {
        try {
            return disk.restore();
        } catch (IOException unreadable) {
            throw new UncheckedIOException("the member's disk cannot be read: " + unreadable.getMessage(), unreadable);
        }
    }

    /**
     * Starts the member.
     *
     * @throws IllegalStateException if Raft cannot start. The member is then closed
     */
    public void start() {
        try {
            link.start();
            raft.start().orTimeout(START_TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
        } catch (RuntimeException failure) {
            close();
            throw new IllegalStateException("member " + id() + " cannot start", failure);
        }
    }

    public MemberId id() {
        return endpoint.id();
    }

    /** Whether this member leads, as far as it knows. */
    public boolean isLeader() {
        return endpoint.equals(raft.getTerm().getLeaderEndpoint());
    }

    /** The member that leads, as far as this member knows. */
    public Optional<MemberId> leader() {
        return raft.getTerm().getLeaderEndpoint() instanceof MemberEndpoint leader
                ? Optional.of(leader.id())
                : Optional.empty();
    }

    /**
     * Hands the leadership to the reachable follower with the longest log, so that the others need not wait for an
     * election timeout when this member goes away. Does nothing on a follower.
     *
     * @return completed within {@value #LEADER_TIMEOUT_SECONDS} s, also if the transfer fails
     */
    public synchronized CompletableFuture<Void> transferLeadership() {
        if (transfer.isDone() && isLeader()) {
            transfer = beginTransfer();
        }
        return transfer;
    }

    private CompletableFuture<Void> beginTransfer() {
        return result(raft::getReport)
                .thenCompose(report -> report.getLog().getFollowerMatchIndices().entrySet().stream()
                        .filter(follower -> link.isReachable(((MemberEndpoint) follower.getKey()).id()))
                        .max(Map.Entry.comparingByValue())
                        .map(best -> raft.transferLeadership(best.getKey()).thenRun(() -> {}))
                        .orElseGet(() -> CompletableFuture.completedFuture(null)))
                .orTimeout(LEADER_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .exceptionally(failure -> {
                    LOG.warn("member {} did not transfer its leadership: {}", id(), failure.toString());
                    return null;
                });
    }

    /** Whether the link to the peers works. */
    boolean isConnected() {
        return link.isConnected();
    }

    /** The term this member is in. */
    public int term() {
        return raft.getTerm().getTerm();
    }

    /** The log index of the last command that this member's map has applied. */
    public long appliedIndex() {
        return map.appliedIndex();
    }

    /** The log index of this member's newest snapshot, taken or installed; 0 before the first. */
    public long snapshotIndex() {
        return snapshotIndex;
    }

    /** Snapshots received from other members since this one started. */
    public int snapshotInstalls() {
        return snapshotInstalls;
    }

    @Override
    public CompletableFuture<Optional<ByteString>> put(String key, ByteString value) {
        Command command = Command.newBuilder()
                .setPut(Put.newBuilder().setKey(key).setValue(value))
                .build();
        return result(() -> raft.<ByteString>replicate(command)).thenApply(Optional::ofNullable);
    }

    /** Reads this member's own map, which may be behind the leader's. */
    Optional<ByteString> get(String key) {
        return map.get(key);
    }

    /** Copies this member's map. */
    public Replica replica() {
        KvStateMachine.Contents contents = map.contents();
        return new Replica(id(), contents.appliedIndex(), contents.entries());
    }

    /**
     * Ends the member as if it had been killed: it sends and receives nothing more, and what was not flushed is lost.
     */
    @Override
    public void close() {
        link.close();
        try {
            raft.terminate()
                    .orTimeout(TERMINATE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .join();
        } catch (RejectedExecutionException | CompletionException failure) {
            LOG.warn("member {}: Raft did not stop cleanly", id(), failure);
        } finally {
            loop.close();
        }
    }

    private void reported(RaftNodeReport report) {
        RaftLogStats stats = report.getLog();
        snapshotInstalls = stats.getInstallSnapshotCount();
        snapshotIndex = stats.getLastSnapshotIndex();
    }

    private static <T> CompletableFuture<T> result(Supplier<CompletableFuture<Ordered<T>>> call) {
        try {
            return call.get().thenApply(Ordered::getResult);
        } catch (RejectedExecutionException closed) {
            return CompletableFuture.failedFuture(closed);
        }
    }

    @Override
    public String toString() {
        return "member " + id() + " in term " + term() + ", applied " + appliedIndex()
                + (isConnected() ? ", connected" : ", not connected");
    }
}
