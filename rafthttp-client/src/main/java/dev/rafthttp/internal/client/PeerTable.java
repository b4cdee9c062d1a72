package dev.rafthttp.internal.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.Checksums;
import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.concurrent.FatalErrors;
import dev.rafthttp.internal.concurrent.Interrupts;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.net.PeerUrls;
import dev.rafthttp.internal.net.UrlHost;
import dev.rafthttp.internal.node.RaftNode;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerRegistry;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.protocol.Incarnation;
import dev.rafthttp.internal.snapshot.send.SnapshotRateLimiter;
import dev.rafthttp.tls.PeerTls;
import java.net.InetAddress;
import java.net.URI;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.eclipse.jetty.util.HostPort;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The peers and remotes of one transport.
 *
 * <p>Thread-safe. The table's lock guards membership changes; lookups take no lock. Peers are started and closed
 * outside the lock, because they call user code.
 */
final class PeerTable implements PeerRegistry {
    private static final Logger LOG = LoggerFactory.getLogger(PeerTable.class);

    /**
     * How long shutdown waits for the queued messages to be written, and for the peers to confirm that the streams have
     * ended. It is enough for the last messages on a healthy link, and a stalled peer delays shutdown only briefly.
     */
    private static final long FINISH_TIMEOUT_MILLIS = 100;

    private final PeerEnvironment environment;
    private final TransportConfig config;
    private final PeerHttpClient http;
    private final SnapshotRateLimiter snapshotRateLimiter;
    private final RequestHeaders headers;
    private final RateLimitedLogger remoteLog;
    private final Map<MemberId, PeerConnections> peers = new ConcurrentHashMap<>();

    /**
     * Remotes that were added automatically on first contact. They count toward the remote limit and expire when idle.
     */
    @GuardedBy("this") private final Set<MemberId> introduced = new HashSet<>();

    /** Explicitly removed members, which the default remote policy rejects. */
    private final Set<MemberId> removed = ConcurrentHashMap.newKeySet();

    private volatile State state = State.NEW;
    private volatile List<URI> advertisedUrls = List.of();

    private enum State {
        NEW,
        RUNNING,
        CLOSED
    }

    PeerTable(PeerEnvironment environment, PeerHttpClient http, SnapshotRateLimiter snapshotRateLimiter) {
        this.environment = environment;
        this.http = http;
        this.snapshotRateLimiter = snapshotRateLimiter;
        config = environment.config();
        headers = new RequestHeaders(environment);
        remoteLog = new RateLimitedLogger(PeerTable.class, environment.scheduler()::nanoTime);
        advertise(config.peerUrls());
        http.jetty()
                .useAddressBook(new PeerAddressBook(
                        config.clusterId(), id -> Optional.ofNullable(peers.get(id)), http::addressesOf));
    }

    /** Starts the HTTP client and the existing peers. Peers that are added later start immediately. */
    void start() {
        startClient().forEach(PeerConnections::start);
    }

    private synchronized List<PeerConnections> startClient() {
        if (state != State.NEW) {
            throw new IllegalStateException(
                    "cannot start the transport for member " + config.memberId() + " in state " + state);
        }
        try {
            http.start();
        } catch (Exception e) {
            throw new IllegalStateException("cannot start the HTTP client", e);
        }
        state = State.RUNNING;
        return List.copyOf(peers.values());
    }

    @Nullable PeerConnections get(MemberId id) {
        return peers.get(id);
    }

    Peer require(MemberId id) {
        return find(id).orElseThrow(() -> new IllegalArgumentException("member " + id + " is not a peer"));
    }

    void add(MemberId id, List<URI> urls, Dialect dialect, boolean remote) {
        validate(id, urls, dialect);
        removed.remove(id);
        if (isKept(id, remote)) {
            return;
        }
        PeerConnections added = connect(id, urls, dialect, remote);
        PeerConnections promoted;
        Insertion insertion;
        // A remote that registered between these two steps would be replaced, and lose its streams.
        synchronized (this) {
            promoted = remote ? null : promote(id, urls, dialect);
            insertion = promoted == null ? insert(added) : Insertion.NONE;
        }
        activate(added, insertion);
        if (promoted != null) {
            promoted.promoted();
            LOG.info("added peer {} at {}, which was a remote", id, urls);
        }
    }

    /**
     * Turns a running remote into a peer, and returns it. Returns null if there is none with these URLs and this
     * dialect, because streams that were verified against other URLs must not be kept.
     */
    private synchronized @Nullable PeerConnections promote(MemberId id, List<URI> urls, Dialect dialect) {
        PeerConnections existing = peers.get(id);
        if (existing == null || state != State.RUNNING) {
            return null;
        }
        Peer peer = existing.peer();
        List<URI> checked = PeerUrls.check(urls);
        if (!peer.isRemote()
                || peer.dialect() != dialect
                || !Set.copyOf(peer.urls().urls()).equals(Set.copyOf(checked))) {
            return null;
        }
        countPeer();
        introduced.remove(id);
        peer.urls().update(checked);
        peer.promote();
        return existing;
    }

    private void countPeer() {
        environment.memory().checkPeerLimit(1);
        environment.memory().peerAdded();
    }

    /**
     * Adds, updates and removes peers to match {@code members}. Remotes are kept even if they are not listed. A peer
     * that is removed here may later reconnect as a remote, because {@code members} may be out of date and omit the
     * current leader.
     */
    void set(Map<MemberId, List<URI>> members, Function<MemberId, Dialect> dialects) {
        if (state == State.CLOSED) {
            return;
        }
        Map<MemberId, List<URI>> wanted = new TreeMap<>(members);
        wanted.remove(config.memberId());
        wanted.forEach((id, urls) -> validate(id, urls, dialects.apply(id)));
        long current = all().stream().filter(peer -> !peer.isRemote()).count();
        environment.memory().checkPeerLimit((int) (wanted.size() - current));
        for (Peer peer : all()) {
            if (peer.isRemote()) {
                continue;
            }
            List<URI> urls = wanted.get(peer.id());
            // The dialect of an existing peer cannot be changed, so remove the peer here and add it again below.
            if (urls == null || peer.dialect() != dialects.apply(peer.id())) {
                disconnect(peer.id());
            } else if (!peer.urls().urls().equals(urls)) {
                update(peer.id(), urls);
            }
        }
        wanted.forEach((id, urls) -> add(id, urls, dialects.apply(id), false));
    }

    /**
     * Decrements the peer count unless the entry is a remote. Remotes do not count toward the peer limit, so they
     * cannot prevent a member from being added.
     */
    private void uncount(PeerConnections connections) {
        if (!connections.peer().isRemote()) {
            environment.memory().peerRemoved();
        }
    }

    private void validate(MemberId id, List<URI> urls, Dialect dialect) {
        Objects.requireNonNull(dialect, "dialect");
        if (id.equals(config.memberId())) {
            throw new IllegalArgumentException("cannot add peer " + id + ": it is the local member");
        }
        PeerUrls.check(urls);
        if (dialect == Dialect.ETCD && config.checksums() == Checksums.ON) {
            throw new IllegalArgumentException(
                    "cannot add peer " + id + ": checksums are required, but etcd's dialect does not support them");
        }
    }

    private PeerConnections connect(MemberId id, List<URI> urls, Dialect dialect, boolean remote) {
        return new PeerConnections(environment, http.jetty(), headers, snapshotRateLimiter, id, urls, dialect, remote);
    }

    /**
     * Returns whether the existing entry should be kept instead of a new one. A new peer replaces any remote. A new
     * remote replaces only a remote that was added automatically.
     */
    private synchronized boolean isKept(MemberId id, boolean remote) {
        PeerConnections existing = peers.get(id);
        return existing != null
                && !introduced.contains(id)
                && (remote || !existing.peer().isRemote());
    }

    private record Insertion(
            boolean succeeded, boolean running, @Nullable PeerConnections replaced) {
        static final Insertion NONE = new Insertion(false, false, null);
    }

    private synchronized Insertion insert(PeerConnections added) {
        Peer peer = added.peer();
        if (state == State.CLOSED || isKept(peer.id(), peer.isRemote())) {
            return Insertion.NONE;
        }
        if (!peer.isRemote()) {
            countPeer();
        }
        introduced.remove(peer.id());
        return new Insertion(true, state == State.RUNNING, peers.put(peer.id(), added));
    }

    /**
     * Starts a newly added peer and closes the entry that it replaced. Must be called without the lock. Starting a peer
     * that was closed concurrently has no effect.
     */
    private static void activate(PeerConnections added, Insertion insertion) {
        if (!insertion.succeeded) {
            return;
        }
        if (insertion.replaced != null) {
            insertion.replaced.close();
        }
        if (insertion.running) {
            added.start();
        }
        Peer peer = added.peer();
        LOG.info(
                "added {} {} at {}",
                peer.isRemote() ? "remote" : "peer",
                peer.id(),
                peer.urls().urls());
    }

    void update(MemberId id, List<URI> urls) {
        List<URI> checked = PeerUrls.check(urls);
        boolean hasMoved;
        synchronized (this) {
            hasMoved = require(id).urls().update(checked);
        }
        if (hasMoved) {
            LOG.info("updated the URLs of peer {} to {}", id, checked);
            // Only after a change, because this also aborts the transfers to an advertised URL.
            Optional.ofNullable(peers.get(id))
                    .ifPresent(moved -> moved.snapshots().abortIfUrlRemoved());
        }
        // Recheck the connections even if the URLs are unchanged, because the peer's expected certificate name may have
        // changed.
        Optional.ofNullable(peers.get(id)).ifPresent(PeerConnections::closeInvalid);
    }

    void remove(MemberId id) {
        removed.add(id);
        disconnect(id);
    }

    private void disconnect(MemberId id) {
        PeerConnections existing;
        synchronized (this) {
            introduced.remove(id);
            existing = peers.remove(id);
            if (existing != null && state != State.CLOSED) {
                uncount(existing);
            }
        }
        if (existing != null) {
            existing.close();
            LOG.info("removed peer {}", id);
        }
    }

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
    public List<URI> advertisedUrls() {
        return advertisedUrls;
    }

    void advertise(List<URI> urls) {
        advertisedUrls = List.copyOf(urls);
        headers.advertise(urls);
    }

    /** See {@link dev.rafthttp.internal.node.LocalNode#replace}. */
    void replaceNode(@Nullable RaftNode next) {
        environment.node().replace(next);
        peers.values().forEach(each -> each.nodeReplaced(isRunning()));
    }

    /** Drains and closes the outbound streams, so that peers do not log this member's shutdown as a failure. */
    void finishStreams() {
        CompletableFuture.allOf(peers.values().stream()
                        .map(each -> each.dialers().finish())
                        .toArray(CompletableFuture<?>[]::new))
                .completeOnTimeout(null, FINISH_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .join();
    }

    void renewStreams(PeerTls tls) {
        // Spread the stream renewals over two renewal steps, which is a quarter of the renewal period.
        Duration within = tls.renewalStep().multipliedBy(2);
        peers.values().forEach(PeerConnections::closeInvalid);
        peers.values().forEach(each -> each.dialers().renew(within));
    }

    @Override
    public boolean registerRemote(MemberId id, List<URI> urls, Dialect dialect, boolean isGuess) {
        if (!isGuess) {
            correctGuess(id, urls, dialect);
        }
        if (mayIntroduce(id) && isAllowed(id, urls)) {
            addIntroduced(id, urls, dialect, isGuess);
        }
        synchronized (this) {
            return !introduced.contains(id) || require(id).urls().urls().equals(urls);
        }
    }

    /** Confirms the guessed dialect of a remote, or else removes the remote, so that it can be added again. */
    private void correctGuess(MemberId id, List<URI> urls, Dialect dialect) {
        PeerConnections wrong;
        synchronized (this) {
            wrong = peers.get(id);
            if (wrong == null
                    || !wrong.isDialectGuessed
                    || !introduced.contains(id)
                    || !wrong.peer().urls().urls().equals(urls)) {
                return;
            }
            wrong.isDialectGuessed = false;
            if (wrong.peer().dialect() == dialect) {
                return;
            }
            peers.remove(id);
            introduced.remove(id);
        }
        wrong.close();
        LOG.info("remote {} has requested a stream in the {} dialect; adding it again", id, dialect);
    }

    @Override
    public void recordAdvertisedUrls(Peer peer, List<URI> urls) {
        if (!urls.isEmpty() && (urls.stream().anyMatch(peer.urls().urls()::contains) || isAllowed(peer.id(), urls))) {
            peer.urls().advertised(urls);
        }
    }

    @Override
    public void recordSourceAddress(Peer peer, Optional<InetAddress> address, @Nullable Incarnation sender) {
        PeerConnections connections = peers.get(peer.id());
        if (connections == null || !connections.peer().equals(peer)) {
            return;
        }
        InetAddress allowed = address.filter(source -> mayDial(peer, source)).orElse(null);
        if (connections.source().recordStream(allowed, sender)) {
            // The peer may have been given an address that another member has just released.
            address.ifPresent(connections.wrongAddresses()::remove);
            connections.dialers().peerMoved();
        }
    }

    /** Returns whether a source address may stand in for a peer's host names. */
    private boolean mayDial(Peer peer, InetAddress source) {
        if (peer.dialect() != Dialect.PUSH || config.forwardProxy().isPresent()) {
            return false;
        }
        List<URI> urls = peer.urls().urls().stream()
                .filter(url -> !UrlHost.isLiteral(UrlHost.of(url).name()))
                .map(url -> URI.create(url.getScheme() + "://" + HostPort.normalizeHost(source.getHostAddress()) + ":"
                        + UrlHost.of(url).port()))
                .toList();
        return !urls.isEmpty() && isAllowed(peer.id(), urls);
    }

    /**
     * Returns whether the remote policy accepts the member. The policy is user code, so this method must be called
     * without holding the lock.
     */
    private boolean isAllowed(MemberId id, List<URI> urls) {
        try {
            return config.remotePolicy()
                    .map(policy -> Interrupts.callUserCode(() -> policy.allows(id, urls)))
                    .orElseGet(() -> !removed.contains(id));
        } catch (Throwable e) {
            FatalErrors.report(e);
            remoteLog.error("remote policy failed; rejecting member {}", id, e);
            return false;
        }
    }

    private void addIntroduced(MemberId id, List<URI> urls, Dialect dialect, boolean isGuess) {
        PeerConnections added = connect(id, urls, dialect, true);
        added.isDialectGuessed = isGuess;
        Insertion insertion;
        synchronized (this) {
            if (!mayIntroduce(id)) {
                return;
            }
            insertion = insert(added);
            introduced.add(id);
        }
        activate(added, insertion);
        added.whenIdle(config.timers().remoteIdleTime(), () -> expire(added));
    }

    private synchronized boolean mayIntroduce(MemberId id) {
        if (state == State.CLOSED || id.equals(config.memberId()) || peers.containsKey(id)) {
            return false;
        }
        int limit = config.capacities().maxRemotes();
        if (introduced.size() >= limit) {
            remoteLog.warn(
                    "cannot accept member {} as a remote: limit of {} remotes reached; add it as a peer", id, limit);
        }
        return introduced.size() < limit;
    }

    private void expire(PeerConnections remote) {
        MemberId id = remote.peer().id();
        synchronized (this) {
            if (!remote.peer().isRemote() || !peers.remove(id, remote)) {
                return;
            }
            introduced.remove(id);
        }
        remote.close();
        LOG.info("removed idle remote {}", id);
    }

    void close() {
        List<PeerConnections> all;
        synchronized (this) {
            if (state != State.CLOSED) {
                peers.values().forEach(this::uncount);
            }
            state = State.CLOSED;
            all = List.copyOf(peers.values());
        }
        all.forEach(PeerConnections::close);
    }

    @Override
    public String toString() {
        return "PeerTable[member=" + config.memberId() + ", state=" + state + ", peers=" + new TreeSet<>(peers.keySet())
                + "]";
    }
}
