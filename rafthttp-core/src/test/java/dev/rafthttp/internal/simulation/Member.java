package dev.rafthttp.internal.simulation;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.internal.concurrent.WriteScheduler;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.events.Listeners;
import dev.rafthttp.internal.health.RaftReports;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.node.CallbackNode;
import dev.rafthttp.internal.node.LocalNode;
import dev.rafthttp.internal.node.RelayHooks;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerParts;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.receive.RequestHistory;
import dev.rafthttp.internal.peer.receive.RequestId;
import dev.rafthttp.internal.snapshot.receive.StagingDirectory;
import dev.rafthttp.internal.snapshot.receive.Uploads;
import dev.rafthttp.internal.snapshot.send.SnapshotRateLimiter;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.TransportListener;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A simulated member process, from startup until it stops or crashes. It consists of the links to its peers and a
 * simulated Raft node that is occasionally slow.
 */
final class Member implements RaftCallback {

    /** The ID of the stalled group. Messages for this group are not accepted until {@link #stall} completes. */
    static final long STALLED_GROUP = 1;

    final MemberId id;
    final World.Host host;
    final TransportConfig config;
    final MemoryBudget received;
    final LocalNode node;
    final RequestHistory history = new RequestHistory(() -> links().size());

    CompletableFuture<Void> stall = CompletableFuture.completedFuture(null);

    /** The version of the simulated TLS certificates, incremented on each renewal. */
    int certificates;

    /** The times at which a peer was reported as unreachable. */
    final List<Long> unreachable = new ArrayList<>();

    /** The peers that were reported as unreachable. */
    final Set<MemberId> unreachablePeers = new TreeSet<>();

    /** Groups for which a dropped message was reported. */
    final Set<Long> droppedGroups = new TreeSet<>();

    final SnapshotRateLimiter snapshotRateLimiter;

    /** The upload receiver, or null if this member does not support uploads. */
    @Nullable Uploads uploads;

    /** The simulated Raft node does not accept snapshots until this future completes. */
    CompletableFuture<Void> snapshotStall = CompletableFuture.completedFuture(null);

    /** Number of upload requests awaiting a response. */
    int heldRequests;

    private final World world;
    private final Snapshots snapshots;
    private @Nullable Disk disk;
    private final Checker checker;
    private final CallbackNode raft = PeerFixture.node(this);
    private final RaftReports reports;
    private final WriteScheduler writes;
    private final Map<MemberId, Link> links = new TreeMap<>();
    private boolean running = true;
    private long sequence;
    private long slowUntil;
    private boolean holdsOnlyProposals;

    private boolean interleaves;

    Member(World world, Checker checker, Snapshots snapshots, TransportConfig config) {
        this.snapshots = snapshots;
        this.world = world;
        this.checker = checker;
        this.config = config;
        this.id = config.memberId();
        this.node = new LocalNode("started-at-" + world.now(), raft);
        this.host = world.new Host();
        this.received = config.memory();
        this.reports = new RaftReports(raft, host, host);
        this.writes = new WriteScheduler(host, 1 + world.random.nextInt(3), host);
        this.snapshotRateLimiter = new SnapshotRateLimiter(config, host);
    }

    /** Sets the member's snapshot directory. Called only in runs that send snapshots. */
    void mount(Disk mounted, boolean supportsUploads) {
        disk = mounted;
        uploads = supportsUploads ? startUploads() : null;
    }

    Uploads startUploads() {
        Uploads started = new Uploads(environment(TransportListener.NONE), new StagingDirectory(disk().store));
        started.start();
        return started;
    }

    Disk disk() {
        return Objects.requireNonNull(disk);
    }

    PeerEnvironment environment(TransportListener listener) {
        return new PeerEnvironment(
                config,
                node,
                raft::isIdRemoved,
                reports,
                host,
                host,
                writes,
                world.random,
                new Listeners(List.of(listener), host),
                RelayHooks.NONE);
    }

    RequestId nextRequest() {
        return new RequestId(node.incarnation().process(), ++sequence);
    }

    boolean isRunning() {
        return running;
    }

    List<Link> links() {
        return List.copyOf(links.values());
    }

    @Nullable Peer peer(MemberId other) {
        Link link = links.get(other);
        return link == null ? null : link.peer;
    }

    void add(Link link) {
        links.put(link.to, link);
        link.peer.start();
        link.dialers.start();
    }

    void remove(Link link) {
        links.remove(link.to);
        link.close();
    }

    void stop() {
        running = false;
        links().forEach(this::remove);
        if (uploads != null) {
            uploads.close();
        }
    }

    /**
     * Delays message processing for the given duration. With a probability of 50%, only proposals are delayed, as if
     * there were no leader.
     */
    void slowDown(long nanos) {
        slowUntil = world.now() + nanos;
        holdsOnlyProposals = world.chance(2);
    }

    /** Enables or disables concurrent sends in {@link #interleave}. */
    void setInterleaving(boolean on) {
        interleaves = on;
    }

    /** Occasionally sends a message in the middle of a step, simulating another thread. */
    void interleave() {
        if (interleaves && !links.isEmpty() && world.chance(12)) {
            // Prevent recursive calls, so that the messages of the simulated thread are sent in a well-defined order.
            interleaves = false;
            Link link = world.anyOf(links());
            link.send(checker.newMessage(link, Checker.Sender.CONCURRENT, 100), true);
            interleaves = true;
        }
    }

    CompletionStage<Void> deliverPost(Member sender, Message message) {
        Peer peer = peer(sender.id);

        try {
            return peer == null
                    ? CompletableFuture.failedStage(new IOException("sender not found"))
                    : peer.posts().deliver(PeerParts.attachment(peer), message);
        } catch (Exception failure) {
            return CompletableFuture.failedStage(failure);
        }
    }

    @Override
    public void reportUnreachable(MemberId peer) {
        unreachable.add(world.now());
        unreachablePeers.add(peer);
    }

    @Override
    public void reportDropped(MemberId peer, long group, DropReason reason) {
        droppedGroups.add(group);
        checker.saw("reported " + reason.label());
    }

    @Override
    public void reportSnapshot(Envelope snapshot, SnapshotStatus status) {
        if (snapshot.group() == Envelope.NO_GROUP) {
            snapshots.reported(this, snapshot.peer(), status);
        }
    }

    @Override
    public CompletionStage<Void> process(Envelope envelope) {
        Message message = envelope.message();
        if (message.getType() == MessageType.MsgSnap) {
            snapshots.arrived(this, message);
        } else {
            checker.arrived(this, envelope.group(), message);
        }
        world.require(received.usedBytes() <= received.maxBytes() / 2 * 3, () -> "memory limit exceeded: " + received);
        interleave();
        if (message.getType() == MessageType.MsgSnap && !snapshotStall.isDone()) {
            return snapshotStall;
        }
        if (envelope.group() == STALLED_GROUP && !stall.isDone()) {
            return stall;
        }
        if (world.now() >= slowUntil
                || (holdsOnlyProposals ? message.getType() != MessageType.MsgProp : world.chance(3))) {
            return ACCEPTED;
        }
        checker.saw("backpressure");
        CompletableFuture<Void> accepted = new CompletableFuture<>();
        host.schedule(() -> accepted.complete(null), world.random.nextLong(slowUntil - world.now()));
        return accepted;
    }
}
