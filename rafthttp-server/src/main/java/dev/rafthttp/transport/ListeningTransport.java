package dev.rafthttp.transport;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.Dialect;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.TransportStatus;
import dev.rafthttp.internal.client.PeerManager;
import dev.rafthttp.internal.concurrent.Interrupts;
import dev.rafthttp.internal.concurrent.Scheduler.Cancellable;
import dev.rafthttp.internal.http.GuardInstaller;
import dev.rafthttp.internal.http.HttpConnections;
import dev.rafthttp.internal.http.MemberAddresses;
import dev.rafthttp.internal.jetty.TransportRuntime;
import dev.rafthttp.internal.node.CallbackNode;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.server.RaftHttpServer;
import dev.rafthttp.internal.server.RaftServlets;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.internal.server.TransportObserver;
import dev.rafthttp.internal.snapshot.receive.StagingDirectory;
import dev.rafthttp.internal.snapshot.receive.Uploads;
import dev.rafthttp.raftpb.Message;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A transport that consists of a {@link PeerManager}, which sends, and a {@link RaftHttpServer}, which receives. This
 * class starts and closes them in order, together with the {@link TransportRuntime} that they share. Thread-safe.
 */
final class ListeningTransport implements JettyRaftTransport, TransportInternals {
    private static final Logger LOG = LoggerFactory.getLogger(JettyRaftTransport.class);

    private final TransportRuntime runtime;
    private final PeerManager manager;
    private final Optional<Uploads> uploads;
    private final RaftServlets servlets;
    private final MemberAddresses memberAddresses;
    private final RaftHttpServer server;
    private final UsageWarnings usage;
    private final Optional<TransportObserver> observer;
    private final CompletableFuture<Void> closed = new CompletableFuture<>();

    private volatile Cancellable checks = Cancellable.NONE;
    private volatile boolean isMounted;

    ListeningTransport(
            TransportRuntime runtime,
            HttpConnections connections,
            List<InetSocketAddress> addresses,
            Optional<StagingDirectory> snapshots,
            Optional<TransportObserver> observer) {
        this.observer = observer;
        this.runtime = runtime;
        manager = new PeerManager(runtime);
        uploads = snapshots.map(directory -> new Uploads(runtime.environment(), directory));
        servlets = new RaftServlets(runtime.environment(), manager.registry(), uploads, runtime.tls());
        memberAddresses = new MemberAddresses(
                manager::peerAddresses, runtime.environment().scheduler()::nanoTime);
        server = new RaftHttpServer(runtime, connections, servlets, memberAddresses, addresses);
        usage = new UsageWarnings(runtime.environment().config().memberId(), manager.registry(), !addresses.isEmpty());
        if (addresses.isEmpty()) {
            // The application may mount the transport after it has started.
            observer.ifPresent(TransportObserver::onMount);
        }
    }

    /**
     * Binds all addresses before dialing any peer. If this member is accidentally started twice, the second process
     * then fails before it can replace the streams of the first.
     */
    @Override
    public void start() {
        runtime.start();
        usage.onStart();
        closed.thenRun(runtime.environment().listeners().onStart(manager::status));
        try {
            observer.ifPresent(present -> present.bind(this));
            server.bind();
            manager.listeningOn(server.boundUrls());
            Interrupts.deferDuring(() -> uploads.ifPresent(Uploads::start));
            runtime.runStartup(() -> {
                manager.start();
                Interrupts.deferDuring(server::start);
            });
            Interrupts.deferDuring(() -> observer.ifPresent(TransportObserver::start));
            // The sidecar and the relay have their own diagnoses.
            runtime.callback().ifPresent(this::startChecks);
        } catch (Throwable e) {
            close();
            throw e;
        }
    }

    private void startChecks(CallbackNode node) {
        long interval = CallbackNode.CHECK_INTERVAL.toNanos();
        checks = runtime.environment().scheduler().repeat(() -> checkUsage(node), interval, interval);
        if (!manager.registry().isRunning()) {
            // A callback has already closed the transport.
            checks.cancel();
        }
    }

    private void checkUsage(CallbackNode node) {
        List<Peer> peers = manager.registry().all();
        var stalledSince = node.check(peers.stream().map(Peer::id).collect(Collectors.toSet()));
        peers.forEach(peer -> peer.stats().stalledSince(stalledSince.apply(peer.id())));
        usage.check();
    }

    @Override
    public void close() {
        // Shut down only once. The shutdown invokes user callbacks, which may call this method again.
        if (manager.beginClose()) {
            observer.ifPresent(TransportObserver::onClosing);
            runtime.callback().filter(CallbackNode::hasExecutor).ifPresent(this::stopReceiving);
            runtime.runShutdown(this::shutDown);
        }
    }

    /** Stops the calls on the node's executor, and the acknowledgement of messages that would only be dropped. */
    private void stopReceiving(CallbackNode node) {
        // Suspend the uploads first, so that they resume after a restart. An upload fails if its node detaches.
        uploads.ifPresent(Uploads::close);
        node.close();
        runtime.environment().node().replace(null);
    }

    private void shutDown() {
        // Finish the streams first, because in etcd's dialect they are responses of the server.
        manager.finishStreams();
        server.close(runtime.closing());
        manager.stop();
        checks.cancel();
        uploads.ifPresent(Uploads::close);
        observer.ifPresent(this::stopObserver);
        runtime.close();
        closed.complete(null);
        if (!isMounted) {
            // Requests in the application's server outlive the transport, and release their memory when they end.
            runtime.environment().memory().ledger().assertSettled();
        }
    }

    private void stopObserver(TransportObserver running) {
        MemberId member = runtime.environment().config().memberId();
        runtime.closing()
                .stop("rafthttp-" + member + "-dashboard-stop", "the dashboard of member " + member, running::close);
    }

    @Override
    public void mountOn(ServletContextHandler context) {
        checkRoot(context);
        if (needsOwnServer(runtime.environment().config().access())) {
            throw new IllegalStateException("cannot enforce connection limits in the application's server;"
                    + " set limits on its connectors instead");
        }
        observer.ifPresent(TransportObserver::onMount);
        MemberId member = runtime.environment().config().memberId();
        LOG.warn(
                "mounted member {} on the application's server; that server must enforce connection limits"
                        + " and header timeouts",
                member);
        GuardInstaller.protectServerOf(
                context,
                () -> LOG.warn(
                        "cannot protect the application's server of member {}; it should admit only trusted clients,"
                                + " because in Jetty 12.1 a malformed request can corrupt the input of another"
                                + " connection. Call mountOn and set the error handler before the server starts, and let"
                                + " each connection factory expose its HttpConfiguration",
                        member));
        servlets.addRaftPathsTo(context);
        isMounted = true;
        usage.onMount(Dialect.PUSH);
    }

    @Override
    public void mountEtcdPathsOn(ServletContextHandler context) {
        checkRoot(context);
        servlets.addEtcdPathsTo(context);
        usage.onMount(Dialect.ETCD);
    }

    private static void checkRoot(ServletContextHandler context) {
        String path = context.getContextPath();
        if (path != null && !path.equals("/")) {
            throw new IllegalArgumentException("cannot mount the transport on the context at " + path
                    + ": peers request /raft, so use the root context, or call listen() instead");
        }
    }

    /**
     * Returns whether the limits require the transport's own server. The servlets can enforce only the minimum body
     * rate.
     */
    static boolean needsOwnServer(AccessLimits access) {
        return !access.equals(AccessLimits.DEFAULT.withBodyBytesPerSecond(access.bodyBytesPerSecond()));
    }

    @Override
    public void send(Envelope envelope) {
        checkStarted();
        manager.send(envelope);
    }

    @Override
    public void send(Message message) {
        checkStarted();
        manager.send(message);
    }

    @Override
    public void send(List<Message> messages) {
        checkStarted();
        manager.send(messages);
    }

    @Override
    public void sendAll(List<Envelope> envelopes) {
        checkStarted();
        manager.sendAll(envelopes);
    }

    @Override
    public CompletionStage<Void> sendSnapshot(Envelope snapshot, SnapshotSource data) {
        checkStarted();
        return manager.sendSnapshot(snapshot, data);
    }

    private void checkStarted() {
        if (runtime.callback().isPresent()) {
            usage.onSend();
        }
    }

    @Override
    public void setSnapshotRate(long bytesPerSecond) {
        manager.setSnapshotRate(bytesPerSecond);
    }

    @Override
    public long snapshotRate() {
        return manager.snapshotRate();
    }

    @Override
    public void setPeers(Map<MemberId, List<URI>> members) {
        manager.setPeers(members);
    }

    @Override
    public void addPeer(MemberId id, List<URI> urls) {
        manager.addPeer(id, urls);
    }

    @Override
    public void addPeer(MemberId id, List<URI> urls, Dialect dialect) {
        manager.addPeer(id, urls, dialect);
    }

    @Override
    public void addRemote(MemberId id, List<URI> urls) {
        manager.addRemote(id, urls);
    }

    @Override
    public void updatePeer(MemberId id, List<URI> urls) {
        manager.updatePeer(id, urls);
    }

    @Override
    public void removePeer(MemberId id) {
        manager.removePeer(id);
    }

    @Override
    public Optional<Instant> activeSince(MemberId id) {
        return manager.activeSince(id);
    }

    @Override
    public int activePeers() {
        return manager.activePeers();
    }

    @Override
    public TransportStatus status() {
        return manager.status();
    }

    @Override
    public List<URI> urls() {
        return server.urls();
    }

    @Override
    public SortedMap<String, Long> rejectedConnections() {
        return server.connectors().rejectedConnections();
    }

    @Override
    public SortedMap<Integer, Long> rejectedRequests() {
        return server.connectors().rejectedRequests();
    }

    @Override
    public Map<String, Executor> threads() {
        Map<String, Executor> threads = manager.threads();
        threads.putAll(server.selectors());
        return threads;
    }

    @Override
    public void schedule(Runnable task, long delayMillis) {
        runtime.environment().scheduler().schedule(task, TimeUnit.MILLISECONDS.toNanos(delayMillis));
    }

    @Override
    public void setVoters(Set<MemberId> voters) {
        observer.ifPresent(present -> present.setVoters(voters));
    }

    @Override
    public PeerManager peers() {
        return manager;
    }

    @Override
    public TransportRuntime runtime() {
        return runtime;
    }

    @Override
    public RaftServlets servlets() {
        return servlets;
    }

    @Override
    public MemberAddresses memberAddresses() {
        return memberAddresses;
    }

    @Override
    public String toString() {
        return "transport at " + urls() + ", " + manager;
    }
}
