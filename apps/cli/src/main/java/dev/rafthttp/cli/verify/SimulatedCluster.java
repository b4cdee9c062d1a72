package dev.rafthttp.cli.verify;

import dev.rafthttp.RaftCallback;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.cli.simulation.SimulatedPeer;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.sidecar.SidecarOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Directs the node's simulated peers, and records what the node sends them. Either the first peer leads, or all follow
 * the node, or all are silent. The first peer can also be a faulty follower. Thread-safe, guarded by its own lock.
 */
final class SimulatedCluster extends Awaited implements PeerTransport.Script, AutoCloseable {
    /** Well below every election timeout. */
    private static final long HEARTBEAT_MILLIS = 100;

    /** How long the response to an append may take before the append is sent again. */
    private static final Duration RESEND = Duration.ofSeconds(1);

    /** Several heartbeat intervals of any node. */
    private static final Duration OBSERVATION = Duration.ofSeconds(1);

    private final long node;
    private final Map<PeerTransport, SimulatedPeer> peers = new LinkedHashMap<>();
    private final PeerTransport firstTransport;
    private final SimulatedPeer first;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "simulated-leader");
        thread.setDaemon(true);
        return thread;
    });

    private Role role = Role.SILENT;
    private Follower follower = Follower.GOOD;

    /** The highest term that was seen or used. */
    private long term;

    /** Whether the node did not follow the last leader. The next one does not wait for it as long. */
    private boolean isUnresponsive;

    private boolean hasCampaigned;
    private boolean isNodeLeading;
    private long committed;
    private int appendResponses;
    private int proposals;
    private long lastNanos = System.nanoTime();
    private final List<Message> toFirst = new ArrayList<>();
    private final List<CompletableFuture<Void>> pendingSnapshots = new ArrayList<>();

    private enum Role {
        SILENT,
        LEADING,
        FOLLOWING
    }

    /** How the first peer follows. The others are good followers. */
    enum Follower {
        GOOD,
        /** Has no log, and accepts neither entries nor a snapshot. */
        EMPTY,
        HEARTBEATS_ONLY,
        SILENT
    }

    /** @param options those of the node's sidecar, with two peers or more */
    SimulatedCluster(SidecarOptions options) {
        node = options.member().value();
        options.cluster()
                .peers()
                .forEach(peer -> peers.put(
                        new PeerTransport(peer, options, this),
                        new SimulatedPeer(peer.id().value(), entry -> {})));
        firstTransport = peers.keySet().iterator().next();
        first = peers.values().iterator().next();
    }

    /** @throws dev.rafthttp.admin.config.CannotRunException if a peer's URL cannot be bound */
    void start() {
        peers.keySet().forEach(PeerTransport::start);
        var ignored = timer.scheduleWithFixedDelay(
                this::heartbeat, HEARTBEAT_MILLIS, HEARTBEAT_MILLIS, TimeUnit.MILLISECONDS);
    }

    PeerTransport first() {
        return firstTransport;
    }

    /** Lets the first peer lead a new term. Returns whether the node follows it in time. */
    synchronized boolean lead(Duration timeout) throws InterruptedException {
        Duration limit = isUnresponsive ? RESEND : timeout;
        long deadline = System.nanoTime() + limit.toNanos();
        releaseSnapshots();
        startTerm(term + 1);
        // Repeated if the node starts an election meanwhile.
        do {
            // With one more entry, the node's log ends where the leader's does.
            isUnresponsive = !(await(limit, () -> first.responses() > 0) && append(1, 1, 1, limit));
        } while (isUnresponsive && System.nanoTime() - deadline < 0);
        if (!isUnresponsive) {
            // For up to a second after the node attaches, messages travel as posts, in any order.
            await(limit, () -> peers.keySet().stream().allMatch(PeerTransport::isStreaming));
        }
        return !isUnresponsive;
    }

    /** Records the node's messages for a while, for a check that something does not happen. */
    void observe() throws InterruptedException {
        await(OBSERVATION, () -> false);
    }

    /** Sends the leader's snapshot of the first entry, which the node has committed. */
    synchronized CompletableFuture<Void> sendObsoleteSnapshot(SnapshotSource data) {
        SnapshotMetadata.Builder metadata =
                SnapshotMetadata.newBuilder().setIndex(1).setTerm(1);
        metadata.getConfStateBuilder().addVoters(node);
        peers.keySet()
                .forEach(peer ->
                        metadata.getConfStateBuilder().addVoters(peer.id().value()));
        Message snapshot = Message.newBuilder()
                .setType(MessageType.MsgSnap)
                .setFrom(firstTransport.id().value())
                .setTo(node)
                .setTerm(term)
                .setSnapshot(Snapshot.newBuilder().setMetadata(metadata))
                .build();
        return firstTransport.sendSnapshot(snapshot, data);
    }

    /** How many MsgAppResp the node has sent. */
    synchronized int appendResponses() {
        return appendResponses;
    }

    /** How many proposals the node has forwarded. */
    synchronized int proposals() {
        return proposals;
    }

    /** Ends the transfers of the snapshots that the peers have received so far, which they otherwise keep pending. */
    synchronized void releaseSnapshots() {
        pendingSnapshots.forEach(each -> each.complete(null));
        pendingSnapshots.clear();
    }

    private void startTerm(long next) {
        shareLog();
        role = Role.LEADING;
        term = next;
        first.lead(next);
        heartbeat();
    }

    /** Gives all peers the most recent of their logs, which the node is known to have. */
    private void shareLog() {
        for (SimulatedPeer source : peers.values()) {
            peers.values().forEach(each -> each.catchUp(source.lastIndex(), source.lastTerm()));
        }
    }

    private synchronized void heartbeat() {
        if (role == Role.LEADING) {
            firstTransport.send(first.heartbeat(node));
        }
    }

    /**
     * Appends entries as the leader, a window at a time. What is lost or rejected is sent again.
     *
     * @param timeout how long the node may make no progress
     * @return whether the node has accepted all entries, in one term
     */
    synchronized boolean append(long entries, int perMessage, long window, Duration timeout)
            throws InterruptedException {
        long ownTerm = term;
        long last = first.lastIndex() + entries;
        long progressNanos = System.nanoTime();
        while (first.lastIndex() < last) {
            long from = first.lastIndex();
            long to = Math.min(last, from + window);
            int rejections = first.rejections();
            for (long after = from; after < to; after += perMessage) {
                firstTransport.send(first.append(node, after, (int) Math.min(perMessage, to - after)));
            }
            await(RESEND, () -> first.lastIndex() >= to || first.rejections() > rejections || term != ownTerm);
            if (first.lastIndex() > from) {
                progressNanos = System.nanoTime();
            }
            if (term != ownTerm || System.nanoTime() - progressNanos > timeout.toNanos()) {
                return false;
            }
        }
        // Tells the node that everything is committed.
        heartbeat();
        return true;
    }

    /** How many appends of this term the node has rejected. */
    int rejections() {
        return first.rejections();
    }

    /** Makes the node the leader. Returns whether it leads in time. */
    synchronized boolean follow(Follower how, Duration timeout) throws InterruptedException {
        shareLog();
        role = Role.FOLLOWING;
        isNodeLeading = false;
        become(how);
        firstTransport.send(first.transferLeadership(node));
        return await(timeout, () -> isNodeLeading);
    }

    /** Changes how the first peer follows, and forgets what it has received. */
    synchronized void become(Follower how) {
        follower = how;
        toFirst.clear();
    }

    /** Silences all peers. Returns whether the node starts an election in time. */
    synchronized boolean fallSilent(Duration timeout) throws InterruptedException {
        role = Role.SILENT;
        hasCampaigned = false;
        return await(timeout, () -> hasCampaigned);
    }

    /** Forwards a proposal of an empty entry to the node, from a peer that never leads. */
    void propose() {
        PeerTransport second = List.copyOf(peers.keySet()).get(1);
        second.send(Message.newBuilder()
                .setType(MessageType.MsgProp)
                .setFrom(second.id().value())
                .setTo(node)
                .addEntries(Entry.getDefaultInstance())
                .build());
    }

    synchronized long term() {
        return term;
    }

    /** The index of the last entry that any peer has. */
    long lastIndex() {
        return peers.values().stream().mapToLong(SimulatedPeer::lastIndex).max().orElseThrow();
    }

    /** The highest commit index that the node has sent as the leader. */
    synchronized long committed() {
        return committed;
    }

    /** How many heartbeats the first peer has received since {@link #become}. */
    synchronized int heartbeats() {
        return toFirst.size() - toFirst().size();
    }

    /** The MsgApp and MsgSnap that the first peer has received since {@link #become}. */
    synchronized List<Message> toFirst() {
        return toFirst.stream()
                .filter(message -> message.getType() != MessageType.MsgHeartbeat)
                .toList();
    }

    /** When the node's last message arrived. */
    synchronized long lastNanos() {
        return lastNanos;
    }

    @Override
    public synchronized CompletionStage<Void> take(PeerTransport at, Message message) {
        lastNanos = System.nanoTime();
        notifyAll();
        // The term of a MsgPreVote is the one that would follow.
        long nodeTerm = message.getType() == MessageType.MsgPreVote ? message.getTerm() - 1 : message.getTerm();
        switch (message.getType()) {
            case MsgPreVote, MsgVote -> onCampaign(at, message, nodeTerm);
            case MsgApp, MsgHeartbeat, MsgSnap -> {
                return onLeaderMessage(at, message);
            }
            case MsgProp -> proposals++;
            case MsgAppResp, MsgHeartbeatResp -> {
                if (message.getType() == MessageType.MsgAppResp) {
                    appendResponses++;
                }
                if (role == Role.LEADING && nodeTerm > term) {
                    startTerm(nodeTerm + 1);
                } else if (role == Role.LEADING) {
                    first.step(message);
                }
            }
            default -> {
                // Other requests that a node forwards to its leader.
            }
        }
        return RaftCallback.ACCEPTED;
    }

    private void onCampaign(PeerTransport at, Message message, long nodeTerm) {
        hasCampaigned = true;
        if (role == Role.LEADING && message.getType() == MessageType.MsgPreVote) {
            // The node has missed the last heartbeats, and will get the next one.
            return;
        }
        peer(at).catchUp(message.getIndex(), message.getLogTerm());
        term = Math.max(term, nodeTerm);
        if (role == Role.FOLLOWING) {
            peer(at).step(message).ifPresent(at::send);
        } else if (role == Role.LEADING) {
            startTerm(term + 1);
        }
    }

    private CompletionStage<Void> onLeaderMessage(PeerTransport at, Message message) {
        if (message.getTerm() < term) {
            return RaftCallback.ACCEPTED;
        }
        if (role == Role.LEADING) {
            startTerm(message.getTerm() + 1);
            return RaftCallback.ACCEPTED;
        }
        term = message.getTerm();
        isNodeLeading = true;
        committed = Math.max(committed, message.getCommit());
        if (at == firstTransport) {
            toFirst.add(message);
        }
        if (message.getType() == MessageType.MsgSnap) {
            CompletableFuture<Void> pending = new CompletableFuture<>();
            pendingSnapshots.add(pending);
            return pending;
        }
        Follower how = at == firstTransport ? follower : Follower.GOOD;
        if (role == Role.FOLLOWING && responds(how, message)) {
            if (how == Follower.EMPTY) {
                first.resetLog(0, 0);
            }
            peer(at).step(message).ifPresent(at::send);
        }
        return RaftCallback.ACCEPTED;
    }

    private static boolean responds(Follower how, Message message) {
        boolean isPlainHeartbeat = message.getType() == MessageType.MsgHeartbeat && message.getIndex() == 0;
        return switch (how) {
            case GOOD -> true;
            case EMPTY -> isPlainHeartbeat || message.getIndex() > 0;
            case HEARTBEATS_ONLY -> isPlainHeartbeat;
            case SILENT -> false;
        };
    }

    private SimulatedPeer peer(PeerTransport transport) {
        return Objects.requireNonNull(peers.get(transport));
    }

    @Override
    public void close() {
        timer.shutdownNow();
        peers.keySet().forEach(PeerTransport::close);
    }
}
