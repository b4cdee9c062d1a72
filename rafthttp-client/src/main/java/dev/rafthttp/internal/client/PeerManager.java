package dev.rafthttp.internal.client;

import dev.rafthttp.Checksums;
import dev.rafthttp.Dialect;
import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.StreamType;
import dev.rafthttp.TransportStatus;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.jetty.Selectors;
import dev.rafthttp.internal.jetty.TransportRuntime;
import dev.rafthttp.internal.net.PeerUrls;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerEnvironment;
import dev.rafthttp.internal.peer.PeerRegistry;
import dev.rafthttp.internal.relay.StreamControl;
import dev.rafthttp.internal.relay.StreamCoupler;
import dev.rafthttp.internal.snapshot.SnapshotScheduler;
import dev.rafthttp.internal.snapshot.SnapshotSender;
import dev.rafthttp.internal.util.CloseDeadline;
import dev.rafthttp.internal.util.FatalErrors;
import dev.rafthttp.internal.util.LogLimiter;
import dev.rafthttp.internal.util.LogText;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.tls.PeerTls;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The outbound half of a transport: the peers, and everything that dials and posts to them. The transport that also
 * listens extends it.
 *
 * <p>Any thread. The manager's lock guards changes of the membership. It is not held while peers are started or closed,
 * because they call the user's code. {@link #send} finds its peer without the lock.
 */
public class PeerManager implements RaftTransport, StreamControl, PeerRegistry {
    private static final Logger LOG = LoggerFactory.getLogger(PeerManager.class);

    private final TransportRuntime runtime;

    private final PeerEnvironment environment;
    private final TransportConfig config;
    private final PeerHttpClient http;

    private final RequestHeaders headers;
    private final SnapshotScheduler snapshotScheduler;
    private final LogLimiter unknownPeerLog;
    private final UUID instance = UUID.randomUUID();
    private final AtomicBoolean closing = new AtomicBoolean();

    // Changed under this.
    private final Map<MemberId, PeerConnections> peers = new ConcurrentHashMap<>();
    private volatile State state = State.NEW;
    private volatile List<URI> advertisedUrls = List.of();

    /** The remotes that have introduced themselves. */
    private final Set<MemberId> introduced = new HashSet<>();

    /** The members that the default remote policy rejects. */
    private final Set<MemberId> removed = ConcurrentHashMap.newKeySet();

    private boolean receiving = true;
    private final AtomicInteger receiveEpoch = new AtomicInteger();

    private enum State {
        NEW,
        RUNNING,
        CLOSED
    }

    /** @param runtime its owner starts it before this manager, and closes it afterwards */
    public PeerManager(TransportRuntime runtime) {
        this.runtime = runtime;
        environment = runtime.environment();
        config = environment.config();
        http = new PeerHttpClient(runtime);

        headers = new RequestHeaders(environment, instance);
        advertise(config.peerUrls());
        snapshotScheduler = new SnapshotScheduler(config, environment.scheduler());
        unknownPeerLog = new LogLimiter(environment.scheduler()::nanoTime);
        runtime.tls().ifPresent(files -> files.watch(now -> renewStreams(files.files())));
    }

    private void renewStreams(PeerTls tls) {
        // Each of two streams has a quarter of the whole time for its pause.
        Duration within = tls.renewalStep().multipliedBy(2);
        peers.values().forEach(PeerConnections::closeUntrusted);
        peers.values().forEach(each -> each.dialers().renew(within));
    }

    /** Begins to dial. If this fails, the caller closes the manager. */
    @Override
    public void start() {
        startClient().forEach(PeerConnections::start);
    }

    /** @return the peers that were added before the start. Peers that are added later start at once */
    private synchronized List<PeerConnections> startClient() {
        if (state != State.NEW) {
            throw new IllegalStateException("the transport of member " + config.memberId() + " is " + state);
        }
        try {
            http.start();
        } catch (Exception e) {
            throw new IllegalStateException("the HTTP client cannot be started", e);
        }
        state = State.RUNNING;
        return List.copyOf(peers.values());
    }

    @Override
    public void send(Envelope envelope) {
        PeerConnections to = peers.get(envelope.peer());
        if (to == null) {
            droppedForUnknown(envelope);
        } else {
            to.peerFor(envelope).send(envelope);
        }
    }

    @Override
    public boolean enqueue(Envelope envelope) {
        PeerConnections to = peers.get(envelope.peer());
        if (to == null) {
            droppedForUnknown(envelope);
            return false;
        }
        return to.peerFor(envelope).enqueue(envelope);
    }

    @Override
    public void flush(Envelope envelope) {
        PeerConnections to = peers.get(envelope.peer());
        if (to != null) {
            to.peer().flush(envelope);
        }
    }

    @Override
    public void sendAll(List<Envelope> envelopes) {
        try {
            envelopes.forEach(this::enqueue);
        } finally {
            // Only the first flush of a lane has anything to do.
            envelopes.forEach(this::flush);
        }
    }

    @Override
    public CompletionStage<Void> sendWithBackpressure(Envelope envelope) {
        PeerConnections to = peers.get(envelope.peer());
        if (to != null) {
            return to.peerFor(envelope).sendWithBackpressure(envelope);
        }
        droppedForUnknown(envelope);
        return RaftCallback.ACCEPTED;
    }

    @Override
    public CompletionStage<Void> sendSnapshot(Envelope snapshot, SnapshotSource data) {
        return sendSnapshot(snapshot, data, false).thenAccept(sent -> {});
    }

    @Override
    public CompletionStage<Boolean> sendInlineSnapshot(Envelope snapshot, SnapshotSource data) {
        return sendSnapshot(snapshot, data, true);
    }

    private CompletionStage<Boolean> sendSnapshot(Envelope snapshot, SnapshotSource data, boolean inline) {
        Message message = snapshot.message();
        if (message.getType() != MessageType.MsgSnap) {
            throw new IllegalArgumentException("the message is a " + message.getType() + ": expected a MsgSnap");
        }
        PeerConnections peer = peers.get(snapshot.peer());
        if (peer != null) {
            return peer.snapshots().send(snapshot.group(), message, data, inline);
        }
        droppedForUnknown(snapshot);
        return SnapshotSender.unsent(
                data, new PeerUnreachableException("member " + snapshot.peer() + " is not a peer"));
    }

    @Override
    public void setSnapshotRate(long bytesPerSecond) {
        snapshotScheduler.setRate(bytesPerSecond);
    }

    @Override
    public long snapshotRate() {
        return snapshotScheduler.rate();
    }

    private void droppedForUnknown(Envelope envelope) {
        MemberId to = envelope.peer();
        MessageType type = envelope.message().getType();
        if (type == MessageType.MsgSnap) {
            environment.reports().snapshot(envelope, SnapshotStatus.FAILURE);
        }
        if (envelope.group() != Envelope.NO_GROUP) {
            environment.reports().dropped(to, envelope.group(), DropReason.UNKNOWN_PEER);
        }
        environment.listeners().droppedForUnknown(to, envelope.group(), type);
        long suppressed = unknownPeerLog.acquire();
        if (suppressed >= 0) {
            LOG.warn(
                    "dropped {} to member {}, which is not a peer; {} more to unknown members since the last such line",
                    LogText.typeIn(envelope.group(), type),
                    to,
                    suppressed);
        }
    }

    @Override
    public void addPeer(MemberId id, List<URI> urls) {
        addPeer(id, urls, config.peerDialect());
    }

    @Override
    public void addPeer(MemberId id, List<URI> urls, Dialect dialect) {
        add(id, urls, dialect, false);
    }

    @Override
    public void addRemote(MemberId id, List<URI> urls) {
        add(id, urls, config.peerDialect(), true);
    }

    private void add(MemberId id, List<URI> urls, Dialect dialect, boolean remote) {
        if (id.equals(config.memberId())) {
            throw new IllegalArgumentException("member " + id + " is this member itself, not a peer");
        }
        PeerUrls.check(urls);
        checkChecksums(id, dialect);
        removed.remove(id);
        if (!isKept(id, remote)) {
            PeerConnections added = new PeerConnections(
                    environment, http.jetty(), headers, snapshotScheduler, id, urls, dialect, remote);
            begin(added, insert(added));
        }
    }

    /** A relay is exempt: it always has etcd's dialect towards its own member, and the setting is for its uplinks. */
    private void checkChecksums(MemberId id, Dialect dialect) {
        if (dialect == Dialect.ETCD
                && config.checksums() == Checksums.ON
                && environment.coupler().equals(StreamCoupler.NONE)) {
            throw new IllegalArgumentException(
                    "checksums are on, but peer " + id + " has etcd's dialect, which has none");
        }
    }

    /**
     * Returns whether an addition is ignored because the member is present. A peer replaces any remote, and anything
     * replaces a remote that has introduced itself.
     */
    private synchronized boolean isKept(MemberId id, boolean remote) {
        PeerConnections present = peers.get(id);
        return present != null
                && !introduced.contains(id)
                && (remote || !present.peer().isRemote());
    }

    /** What the insertion of a peer has changed. */
    private record Inserted(
            boolean isDone, boolean isRunning, @Nullable PeerConnections replaced) {}

    private synchronized Inserted insert(PeerConnections added) {
        Peer peer = added.peer();
        if (state == State.CLOSED || isKept(peer.id(), peer.isRemote())) {
            return new Inserted(false, false, null);
        }
        introduced.remove(peer.id());
        if (!receiving) {
            // Calls no user code, because a new peer has neither streams nor a backlog.
            peer.stopReceiving();
        }
        return new Inserted(true, state == State.RUNNING, peers.put(peer.id(), added));
    }

    /**
     * Runs without the lock, because peers call the user's code. A peer that was closed meanwhile does nothing when it
     * starts.
     */
    private static void begin(PeerConnections added, Inserted inserted) {
        if (!inserted.isDone) {
            return;
        }
        if (inserted.replaced != null) {
            inserted.replaced.close();
        }
        if (inserted.isRunning) {
            added.start();
        }
        Peer peer = added.peer();
        LOG.info(
                "added {} {} at {}",
                peer.isRemote() ? "remote" : "peer",
                peer.id(),
                peer.urls().urls());
    }

    @Override
    public void updatePeer(MemberId id, List<URI> urls) {
        synchronized (this) {
            peer(id).urls().update(urls);
        }
        LOG.info("peer {} is now at {}", id, urls);
        Optional.ofNullable(peers.get(id)).ifPresent(PeerConnections::closeUntrusted);
    }

    @Override
    public void removePeer(MemberId id) {
        PeerConnections present;
        synchronized (this) {
            removed.add(id);
            introduced.remove(id);
            present = peers.remove(id);
        }
        if (present != null) {
            present.close();
            LOG.info("removed peer {}", id);
        }
    }

    @Override
    public Optional<Instant> activeSince(MemberId id) {
        return find(id).flatMap(Peer::activeSince);
    }

    @Override
    public int activePeers() {
        return (int) peers.values().stream()
                .filter(each -> each.peer().activeSince().isPresent())
                .count();
    }

    @Override
    public void pause(MemberId id) {
        peer(id).setPaused(true);
    }

    @Override
    public void resume(MemberId id) {
        peer(id).setPaused(false);
    }

    private Peer peer(MemberId id) {
        return find(id).orElseThrow(() -> new IllegalArgumentException("member " + id + " is not a peer"));
    }

    @Override
    public TransportStatus status() {
        List<PeerStatus> statuses = all().stream().map(Peer::status).toList();
        return new TransportStatus(config.memberId(), config.clusterId(), statuses, runtime.removal());
    }

    /**
     * The threads for which all peers wait, by a description: the scheduler, the pool and each selector. For a health check: if
     * one of them does not run a task within seconds, something blocks it, such as a callback or the log.
     */
    public Map<String, Executor> threads() {
        Map<String, Executor> threads = new LinkedHashMap<>();
        threads.put("scheduler", task -> environment.scheduler().schedule(task, 0));
        threads.put("thread pool", environment.executor());
        threads.put("writers", environment.writeScheduler()::executeUrgent);
        threads.putAll(Selectors.of("client", http.jetty()));
        return threads;
    }

    @Override
    public void stopReceiving() {
        receiveEpoch.incrementAndGet();
        setReceiving(false).forEach(each -> each.peer().stopReceiving());
    }

    @Override
    public void startReceiving() {
        setReceiving(true).forEach(each -> each.startReceiving(isRunning()));
    }

    /** Returns the existing peers. Later ones inherit the new value. */
    private synchronized List<PeerConnections> setReceiving(boolean value) {
        receiving = value;
        return List.copyOf(peers.values());
    }

    @Override
    public boolean isRemote(MemberId member) {
        return find(member).filter(Peer::isRemote).isPresent();
    }

    @Override
    public void reportBacklogFull(Envelope received) {
        PeerConnections from = peers.get(received.peer());
        if (from != null) {
            from.peer().backlogFull(received);
        }
    }

    @Override
    public CompletionStage<Void> post(Envelope envelope, Runnable writing) {
        PeerConnections connections = peers.get(envelope.peer());
        return connections == null
                ? CompletableFuture.failedStage(
                        new PeerUnreachableException("member " + envelope.peer() + " is not a peer"))
                : connections.post(envelope.message(), writing);
    }

    @Override
    public void dial(MemberId id, StreamType type) {
        PeerConnections connections = peers.get(id);
        if (connections != null && !connections.peer().isRemote() && isRunning()) {
            connections.dialers().dial(type);
        } else {
            environment
                    .coupler()
                    .forPeer(id)
                    .dialFailed(
                            type, new PeerUnreachableException("member " + id + " is not a peer that can be dialled"));
        }
    }

    @Override
    public void closeStream(MemberId id, StreamType type, Direction direction, Throwable cause) {
        PeerConnections connections = peers.get(id);
        if (connections == null) {
            return;
        }
        boolean isDialled = (connections.peer().dialect() == Dialect.PUSH) == (direction == Direction.OUTBOUND);
        if (isDialled) {
            connections.dialers().abandon(type, cause);
        } else {
            connections.peer().closeStream(type, direction, cause);
        }
    }

    // The peers, as the servlets see them.

    @Override
    public Optional<Peer> find(MemberId id) {
        return Optional.ofNullable(peers.get(id)).map(PeerConnections::peer);
    }

    @Override
    public List<Peer> all() {
        return peers.values().stream()
                .map(PeerConnections::peer)
                .sorted(Comparator.comparing(Peer::id))
                .toList();
    }

    @Override
    public boolean isRunning() {
        return state == State.RUNNING;
    }

    @Override
    public UUID instance() {
        return instance;
    }

    @Override
    public int receiveEpoch() {
        return receiveEpoch.get();
    }

    @Override
    public List<URI> advertisedUrls() {
        return advertisedUrls;
    }

    /** Sets the URLs that this member advertises. */
    protected final void advertise(List<URI> urls) {
        advertisedUrls = List.copyOf(urls);
        headers.advertise(urls);
    }

    @Override
    public boolean introduced(MemberId id, List<URI> urls, Dialect dialect) {
        if (mayIntroduce(id) && isAllowed(id, urls)) {
            addIntroduced(id, urls, dialect);
        }
        synchronized (this) {
            return !introduced.contains(id) || peer(id).urls().urls().equals(urls);
        }
    }

    @Override
    public void advertised(Peer peer, List<URI> urls) {
        if (!urls.isEmpty() && (urls.stream().anyMatch(peer.urls().urls()::contains) || isAllowed(peer.id(), urls))) {
            peer.urls().advertised(urls);
        }
    }

    /** The policy is the user's code. No lock is held while it runs. */
    private boolean isAllowed(MemberId id, List<URI> urls) {
        try {
            return config.remotePolicy().map(policy -> policy.allows(id, urls)).orElseGet(() -> !removed.contains(id));
        } catch (RuntimeException | Error e) {
            FatalErrors.report(e);
            if (unknownPeerLog.acquire() >= 0) {
                LOG.error("the remote policy failed for member {}, which is not admitted", id, e);
            }
            return false;
        }
    }

    private void addIntroduced(MemberId id, List<URI> urls, Dialect dialect) {
        PeerConnections added =
                new PeerConnections(environment, http.jetty(), headers, snapshotScheduler, id, urls, dialect, true);
        Inserted inserted;
        synchronized (this) {
            if (!mayIntroduce(id)) {
                return;
            }
            inserted = insert(added);
            introduced.add(id);
        }
        begin(added, inserted);
        added.whenIdle(config.timers().remoteIdleTime(), () -> expire(added));
    }

    private synchronized boolean mayIntroduce(MemberId id) {
        if (state == State.CLOSED || id.equals(config.memberId()) || peers.containsKey(id)) {
            return false;
        }
        int limit = config.capacities().maxRemotes();
        if (introduced.size() >= limit && unknownPeerLog.acquire() >= 0) {
            LOG.warn("cannot accept member {} as a remote: the limit of {} is reached; add it as a peer", id, limit);
        }
        return introduced.size() < limit;
    }

    private void expire(PeerConnections remote) {
        MemberId id = remote.peer().id();
        synchronized (this) {
            if (!peers.remove(id, remote)) {
                return;
            }
            introduced.remove(id);
        }
        remote.close();
        environment.received().forget(id);
        LOG.info("removed idle remote {}", id);
    }

    @Override
    public final void close() {
        // Closing calls the user's code, which may call this again.
        if (closing.compareAndSet(false, true)) {
            runtime.runShutdown(this::shutDown);
        }
    }

    /** The steps of {@link #close}. Called once, on a thread that may wait for the transport's threads. */
    protected void shutDown() {
        List<PeerConnections> all;
        synchronized (this) {
            state = State.CLOSED;
            all = List.copyOf(peers.values());
        }
        CloseDeadline deadline = runtime.closing();
        all.forEach(PeerConnections::close);
        deadline.stop(
                "rafthttp-" + config.memberId() + "-client-stop",
                "the HTTP client of member " + config.memberId(),
                http::stop);
    }

    @Override
    public String toString() {
        return "peers of member " + config.memberId() + ", " + state + ": " + new TreeSet<>(peers.keySet());
    }
}
