package dev.rafthttp.internal.client;

import dev.rafthttp.Dialect;
import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.TlsStatus;
import dev.rafthttp.TransportStatus;
import dev.rafthttp.internal.concurrent.CloseDeadline;
import dev.rafthttp.internal.concurrent.Interrupts;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.link.PeerEnvironment;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.net.PeerUrls;
import dev.rafthttp.internal.net.UrlHost;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerRegistry;
import dev.rafthttp.internal.runtime.Selectors;
import dev.rafthttp.internal.runtime.TransportRuntime;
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
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * The outbound half of a transport. It owns the HTTP client and the {@linkplain PeerTable table of peers}, and passes
 * each message to the {@link Peer} that it addresses, whose writers send it. Corresponds to etcd's {@code Transport}
 * without its handlers.
 *
 * <p>The methods for sending, membership and status follow the contracts of their namesakes in {@link RaftTransport}.
 * The manager is closed in three steps, so that the transport can close its server before the last one: {@link
 * #beginClose}, {@link #finishStreams} and {@link #stop}.
 *
 * <p>Thread-safe. Looking up a peer takes no lock.
 */
public final class PeerManager {
    private final TransportRuntime runtime;
    private final PeerEnvironment environment;
    private final TransportConfig config;
    private final PeerHttpClient http;
    private final SnapshotRateLimiter snapshotRateLimiter;
    private final PeerTable peers;
    private final PeerControl control;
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
        control = new PeerController(this, peers);
        unknownPeerLog = new RateLimitedLogger(PeerManager.class, environment.scheduler()::nanoTime);
        runtime.tls().ifPresent(files -> files.watch(now -> peers.renewStreams(files.files())));
    }

    /** Returns the view of the peers that the server needs to admit their requests. */
    public PeerRegistry registry() {
        return peers;
    }

    /** Returns the additional operations for the sidecar and the relay. */
    public PeerControl control() {
        return control;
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

    void enqueue(Envelope envelope) {
        PeerConnections to = peers.get(envelope.peer());
        if (to == null) {
            droppedForUnknown(envelope);
        } else {
            environment.listeners().observeSent(envelope);
            to.useForSending().enqueue(envelope);
        }
    }

    void flush(Envelope envelope) {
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

    public CompletionStage<Void> sendSnapshot(Envelope snapshot, SnapshotSource data) {
        return sendSnapshot(snapshot, data, false, progress -> {});
    }

    CompletionStage<Void> sendSnapshot(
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
                // A group's message may need a stream.
                peer.useForSending();
            }
            return peer.snapshots().send(snapshot.group(), message, data, inline, onProgress);
        }
        droppedForUnknown(snapshot);
        return SnapshotSender.unsent(
                data, new PeerUnreachableException("member " + snapshot.peer() + " is not a peer"));
    }

    public void setSnapshotRate(long bytesPerSecond) {
        snapshotRateLimiter.setRate(bytesPerSecond);
    }

    public long snapshotRate() {
        return snapshotRateLimiter.rate();
    }

    void droppedForUnknown(Envelope envelope) {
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
                runtime.removal(),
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

    void checkListener(List<URI> listen, List<URI> advertised) {
        http.jetty().onDial(new LoopbackCheck(config.memberId(), listen, advertised, runtime.threads()));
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
