package dev.rafthttp.internal.client;

import dev.rafthttp.Dialect;
import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.StreamType;
import dev.rafthttp.TlsStatus;
import dev.rafthttp.TransportStatus;
import dev.rafthttp.internal.concurrent.CloseDeadline;
import dev.rafthttp.internal.concurrent.Interrupts;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.jetty.Selectors;
import dev.rafthttp.internal.jetty.TransportRuntime;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.net.PeerUrls;
import dev.rafthttp.internal.net.UrlHost;
import dev.rafthttp.internal.node.RaftNode;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerRegistry;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.snapshot.send.SnapshotRateLimiter;
import dev.rafthttp.internal.snapshot.send.SnapshotSender;
import dev.rafthttp.internal.tls.TlsReloader;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import java.net.InetAddress;
import java.net.URI;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The outbound half of a transport. It owns the HTTP client and the {@linkplain PeerTable table of peers}, and passes
 * each message to the {@link Peer} that it addresses, whose writers send it. Corresponds to etcd's {@code Transport}
 * without its handlers.
 *
 * <p>The methods for sending, membership and status follow the contracts of their namesakes in {@link RaftTransport}.
 * The sidecar and the relay also call the manager directly, for the operations that the public API does not offer.
 *
 * <p>The manager is closed in three steps, so that the transport can close its server before the last one: {@link
 * #beginClose}, {@link #finishStreams} and {@link #stop}.
 *
 * <p>Thread-safe. Only starting and closing may block, and looking up a peer takes no lock.
 */
public final class PeerManager {
    private final TransportRuntime runtime;
    private final PeerEnvironment environment;
    private final TransportConfig config;
    private final PeerHttpClient http;
    private final SnapshotRateLimiter snapshotRateLimiter;
    private final PeerTable peers;
    private final RateLimitedLogger unknownPeerLog;
    private final AtomicBoolean closing = new AtomicBoolean();

    /** @param runtime must be started before this manager, and closed after it */
    public PeerManager(TransportRuntime runtime) {
        this.runtime = runtime;
        environment = runtime.environment();
        config = environment.config();
        http = new PeerHttpClient(runtime);
        snapshotRateLimiter = new SnapshotRateLimiter(config, environment.scheduler());
        peers = new PeerTable(environment, http, snapshotRateLimiter);
        unknownPeerLog = new RateLimitedLogger(PeerManager.class, environment.scheduler()::nanoTime);
        runtime.tls().ifPresent(files -> files.watch(now -> peers.renewStreams(files.files())));
    }

    /** Returns the view of the peers that the server needs to admit their requests. */
    public PeerRegistry registry() {
        return peers;
    }

    /** Returns the addresses of the peers' URLs, as far as they have been resolved. Does not block. */
    public Set<InetAddress> peerAddresses() {
        return peers.all().stream()
                .flatMap(peer -> peer.urls().urls().stream())
                .flatMap(url -> http.addressesOf(UrlHost.of(url).name()).stream())
                .collect(Collectors.toSet());
    }

    /** Records the URLs that the server has bound, and advertises them unless others are configured. */
    public void listeningOn(List<URI> bound) {
        if (peers.advertisedUrls().isEmpty()) {
            peers.advertise(PeerUrls.withoutWildcards(bound));
        }
        if (!bound.isEmpty()) {
            checkListener(bound, peers.advertisedUrls());
        }
    }

    /** Starts dialing. If this method fails, the caller must close the manager. */
    public void start() {
        Interrupts.deferDuring(peers::start);
    }

    public void send(Envelope envelope) {
        PeerConnections to = peers.get(envelope.peer());
        if (to == null) {
            droppedForUnknown(envelope);
        } else {
            environment.listeners().observeSent(envelope);
            to.useForSending().send(envelope);
        }
    }

    public void send(Message message) {
        send(address(message));
    }

    public void send(List<Message> messages) {
        sendAll(messages.stream().map(this::address).toList());
    }

    /**
     * Wraps a message in an envelope. ID 0 is not a valid {@link MemberId}, so a message to that ID is addressed to the
     * local member instead. Such a message is then dropped and included in the drop count.
     */
    private Envelope address(Message message) {
        return message.getTo() == 0
                ? new Envelope(config.memberId(), Envelope.NO_GROUP, message)
                : Envelope.of(message);
    }

    /** Queues a message like {@link RaftTransport#send(Envelope)}, but may delay the write until {@link #flush}. */
    public void enqueue(Envelope envelope) {
        PeerConnections to = peers.get(envelope.peer());
        if (to == null) {
            droppedForUnknown(envelope);
        } else {
            environment.listeners().observeSent(envelope);
            to.useForSending().enqueue(envelope);
        }
    }

    /**
     * Starts writing the messages in the lane where {@code envelope} was queued. This call is cheap if the lane has
     * already been flushed.
     */
    public void flush(Envelope envelope) {
        PeerConnections to = peers.get(envelope.peer());
        if (to != null) {
            to.peer().flush(envelope);
        }
    }

    public void sendAll(List<Envelope> envelopes) {
        try {
            envelopes.forEach(this::enqueue);
        } finally {
            // Several envelopes may share a lane. Flushing the same lane again has no effect.
            envelopes.forEach(this::flush);
        }
    }

    /**
     * Returns a condition that holds as long as a message that is queued now could still be sent. An application that
     * delays the message must drop it otherwise, because the peer may have restarted.
     */
    public BooleanSupplier watchQueue(Envelope envelope) {
        PeerConnections to = peers.get(envelope.peer());
        return to == null ? () -> false : to.useForSending().watchQueue(envelope);
    }

    /**
     * Like {@link RaftTransport#send(Envelope)}, but if the queue is full, an ungrouped message waits for space instead
     * of being dropped. The message also stops waiting if the stream closes and the next dial fails.
     *
     * @return {@code RaftCallback.ACCEPTED} if the message was queued or dropped immediately, and otherwise a stage
     *     that completes when the wait is over. Return this stage to the source transport to pause its reading
     */
    public CompletionStage<Void> sendWithBackpressure(Envelope envelope) {
        PeerConnections to = peers.get(envelope.peer());
        if (to != null) {
            return to.useForSending().sendWithBackpressure(envelope);
        }
        droppedForUnknown(envelope);
        return RaftCallback.ACCEPTED;
    }

    /**
     * Posts an ungrouped message immediately. The message bypasses queues and
     * listeners, so the caller must limit and count these posts.
     *
     * @param writing called when the connection is established. If the post fails after this call, the peer may have
     *     received the message
     * @return a stage that completes when the peer's Raft node has accepted the message. If the peer rejects the
     *     message, {@link Rejection#behind} returns its response
     */
    public CompletionStage<Void> post(Envelope envelope, Runnable writing) {
        PeerConnections connections = peers.get(envelope.peer());
        return connections == null
                ? CompletableFuture.failedStage(notAPeer(envelope.peer()))
                : connections.post(envelope.message(), writing);
    }

    public CompletionStage<Void> sendSnapshot(Envelope snapshot, SnapshotSource data) {
        return sendSnapshot(snapshot, data, false, progress -> {});
    }

    /**
     * Sends a snapshot like {@link RaftTransport#sendSnapshot(Envelope, SnapshotSource)}.
     *
     * @param inline whether the data is the {@code snapshot.data} field, which the message omits. Unless the peer's
     *     node {@linkplain RaftNode#acceptsInline accepts this}, the peer gets one message that contains the data
     * @param onProgress called about once per second, after a retry, and when the peer's node begins to hold the
     *     snapshot. The data is not read in that state. Must not block
     * @return the outcome, with the cause of a failure
     */
    public CompletionStage<Void> sendSnapshot(
            Envelope snapshot, SnapshotSource data, boolean inline, Consumer<SnapshotProgress> onProgress) {
        Message message = snapshot.message();
        if (message.getType() != MessageType.MsgSnap) {
            throw new IllegalArgumentException(
                    "cannot send snapshot: message type must be MsgSnap, but is " + LogText.type(message));
        }
        PeerConnections peer = peers.get(snapshot.peer());
        if (peer != null) {
            environment.listeners().observeSent(snapshot);
            if (inline) {
                // Dial a remote now, because a group's inline snapshot may fall back to the msgapp stream.
                peer.useForSending();
            }
            return peer.snapshots().send(snapshot.group(), message, data, inline, onProgress);
        }
        droppedForUnknown(snapshot);
        return SnapshotSender.unsent(data, notAPeer(snapshot.peer()));
    }

    private static PeerException notAPeer(MemberId id) {
        return new PeerException(FailureReason.CANNOT_SEND, "member " + id + " is not a peer");
    }

    /**
     * Returns why a snapshot should not be stored for a peer now: the peer is down, or has just rejected a snapshot of
     * the group for lack of disk space.
     */
    public Optional<PeerException> snapshotRejection(MemberId id, long group) {
        return peers.find(id).flatMap(peer -> peer.health().snapshotRejection(group));
    }

    public void setSnapshotRate(long bytesPerSecond) {
        snapshotRateLimiter.setRate(bytesPerSecond);
    }

    public long snapshotRate() {
        return snapshotRateLimiter.rate();
    }

    private void droppedForUnknown(Envelope envelope) {
        MemberId to = envelope.peer();
        MessageType type = envelope.message().getType();
        Lane lane = envelope.group() == Envelope.NO_GROUP ? Lane.of(type) : Lane.inGroup(type);
        var drop = new PeerEvent.Dropped(Direction.OUTBOUND, lane, envelope, DropReason.UNKNOWN_PEER, "");
        environment.listeners().forUnknown(to).onEvent(drop);
        if (type == MessageType.MsgSnap) {
            environment.reports().snapshot(envelope, SnapshotStatus.FAILURE);
        }
        if (envelope.group() != Envelope.NO_GROUP && !closing.get()) {
            environment.reports().dropped(to, envelope.group(), DropReason.UNKNOWN_PEER);
        }
        unknownPeerLog.warn(
                "dropped {} to {}",
                LogText.typeIn(envelope.group(), envelope.message()),
                to.equals(config.memberId())
                        ? "an invalid recipient (the local member or ID 0)"
                        : new UnknownPeer(to, peers));
    }

    /** A log argument that lists the peers only if the line is not suppressed. */
    private record UnknownPeer(MemberId id, PeerTable peers) {
        @Override
        public String toString() {
            return "unknown peer " + id + "; the known peers are "
                    + peers.all().stream().map(Peer::id).toList() + " (IDs are hexadecimal)";
        }
    }

    public void setPeers(Map<MemberId, List<URI>> members) {
        peers.set(members, id -> peers.find(id).map(Peer::dialect).orElse(config.peerDialect()));
    }

    /**
     * Replaces the set of peers like {@link RaftTransport#setPeers(Map)}, but uses {@code dialects} to choose each
     * member's dialect. A peer whose dialect changes is removed and added again.
     */
    public void setPeers(Map<MemberId, List<URI>> members, Function<MemberId, Dialect> dialects) {
        peers.set(members, dialects);
    }

    public void addPeer(MemberId id, List<URI> urls) {
        addPeer(id, urls, config.peerDialect());
    }

    public void addPeer(MemberId id, List<URI> urls, Dialect dialect) {
        peers.add(id, urls, dialect, false);
    }

    public void addRemote(MemberId id, List<URI> urls) {
        peers.add(id, urls, config.peerDialect(), true);
    }

    public void updatePeer(MemberId id, List<URI> urls) {
        peers.update(id, urls);
    }

    public void removePeer(MemberId id) {
        peers.remove(id);
    }

    /**
     * Detaches the current Raft node, if there is one. Closes that node's
     * inbound streams, discards the messages that wait for it, and fails its posts and snapshots. Sending and reports
     * are not affected.
     *
     * @param next processes the messages of streams, posts and snapshots that begin from now on. If null, this member
     *     appears down to its peers, which get status 503
     */
    public void replaceNode(@Nullable RaftNode next) {
        peers.replaceNode(next);
    }

    /**
     * Reports that the application dropped a group's message after accepting it in {@link RaftCallback#process}. The
     * drop is counted as {@link DropReason#BACKLOG_FULL}. The sending member is notified, and reports the drop to its
     * own replica of the group.
     */
    public void reportBacklogFull(Envelope received) {
        PeerConnections from = peers.get(received.peer());
        if (from != null) {
            from.peer().streams().backlogFull(received);
        }
    }

    /**
     * Makes one attempt to dial a lane's stream. If a stream is already open or being dialed, the attempt starts after
     * that stream closes. Listeners are always notified of the outcome.
     *
     * @return false if there is no attempt, because the member is not a peer or the transport is not running
     */
    public boolean dial(MemberId id, StreamType type) {
        PeerConnections connections = peers.get(id);
        if (connections == null || connections.peer().isRemote() || !peers.isRunning()) {
            return false;
        }
        connections.dialers().dial(type);
        return true;
    }

    /**
     * Closes a stream as if the network had failed, or aborts the dial if the stream is not open yet. Unacknowledged
     * messages are counted as in doubt, and the stream is dialed again. Does nothing if there is no such stream.
     *
     * @param cause the reason, which is logged and passed to listeners
     */
    public void closeStream(MemberId id, StreamType type, Direction direction, Throwable cause) {
        PeerConnections connections = peers.get(id);
        if (connections == null) {
            return;
        }
        boolean dialedLocally = (connections.peer().dialect() == Dialect.PUSH) == (direction == Direction.OUTBOUND);
        if (dialedLocally) {
            connections.dialers().abandon(type, cause);
        } else {
            connections.peer().streams().closeStream(type, direction, cause);
        }
    }

    /** Returns a peer's message size limit. See {@code PeerStreams.outboundLimit}; 0 if the member is not a peer. */
    public int messageLimit(MemberId member) {
        PeerConnections to = peers.get(member);
        return to == null ? 0 : to.peer().streams().outboundLimit();
    }

    /** Returns whether a member is currently a remote. */
    public boolean isRemote(MemberId member) {
        return peers.find(member).filter(Peer::isRemote).isPresent();
    }

    public Optional<Instant> activeSince(MemberId id) {
        return peers.find(id).flatMap(Peer::activeSince);
    }

    public int activePeers() {
        return (int) peers.all().stream()
                .filter(peer -> peer.activeSince().isPresent())
                .count();
    }

    public TransportStatus status() {
        List<PeerStatus> statuses = peers.all().stream().map(Peer::status).toList();
        MemoryBudget budget = config.memory();
        var memory = new TransportStatus.Memory(
                budget.usedBytes(),
                budget.maxBytes(),
                config.maxMessageBytes(),
                budget.pressure(),
                budget.isOfProcess());
        return new TransportStatus(
                config.memberId(),
                config.clusterId(),
                statuses,
                memory,
                environment.reports().removal(),
                runtime.tls().map(TlsReloader::status).orElse(TlsStatus.NONE));
    }

    /** Returns executors for the scheduler, thread pool, writer and client selector threads, keyed by description. */
    public Map<String, Executor> threads() {
        Map<String, Executor> threads = new LinkedHashMap<>();
        threads.put("scheduler", task -> environment.scheduler().schedule(task, 0));
        threads.put("thread pool", environment.executor());
        threads.put("writers", environment.writeScheduler()::executeUrgent);
        threads.putAll(Selectors.of("client", http.jetty()));
        return threads;
    }

    /** Logs a warning at the next dial of a remote peer if such a peer cannot reach the listen URLs. */
    public void checkListener(List<URI> listen, List<URI> advertised) {
        http.jetty().onDial(new LoopbackCheck(config.memberId(), listen, advertised, runtime.threads()));
    }

    /** Like {@link #checkListener}, but at once, for peers that are not dialed. Blocks to resolve their hosts. */
    public void checkListenerFor(List<URI> peers, List<URI> listen, List<URI> advertised) {
        new LoopbackCheck(config.memberId(), listen, advertised, Runnable::run).acceptUrls(peers);
    }

    /** Records that the transport is closing. Returns false if it already was. Never blocks. */
    public boolean beginClose() {
        return closing.compareAndSet(false, true);
    }

    /** Writes the queued messages and ends the outbound streams, as far as that is possible in a short time. */
    public void finishStreams() {
        peers.finishStreams();
    }

    /** Closes the peers and the HTTP client. Call once, on a thread that may wait for the transport's threads. */
    public void stop() {
        CloseDeadline deadline = runtime.closing();
        peers.close();
        deadline.stop(
                "rafthttp-" + config.memberId() + "-client-stop",
                "the HTTP client of member " + config.memberId(),
                http::stop);
    }

    @Override
    public String toString() {
        return peers.toString();
    }
}
