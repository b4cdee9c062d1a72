package dev.rafthttp.sidecar;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.TransportStatus;
import dev.rafthttp.admin.api.AdminApi;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.admin.config.Experiment;
import dev.rafthttp.admin.config.Service;
import dev.rafthttp.admin.http.CannotListenException;
import dev.rafthttp.admin.http.FieldLimit;
import dev.rafthttp.admin.http.ServiceThreads;
import dev.rafthttp.admin.nemesis.Nemesis;
import dev.rafthttp.admin.state.Directories;
import dev.rafthttp.internal.access.Internals;
import dev.rafthttp.internal.config.TransportHooks;
import dev.rafthttp.internal.http.HttpConnections;
import dev.rafthttp.internal.net.UrlHost;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.internal.snapshot.StagingDirectory;
import dev.rafthttp.internal.util.Interrupts;
import dev.rafthttp.internal.util.LogText;
import dev.rafthttp.session.Goodbye;
import dev.rafthttp.sidecar.events.NodeEvents;
import dev.rafthttp.sidecar.events.SendFailures;
import dev.rafthttp.sidecar.events.SnapshotEvents;
import dev.rafthttp.sidecar.peers.MemberNames;
import dev.rafthttp.sidecar.peers.NodePeer;
import dev.rafthttp.sidecar.peers.Peers;
import dev.rafthttp.sidecar.session.Attachment;
import dev.rafthttp.sidecar.session.Incoming;
import dev.rafthttp.sidecar.session.Outgoing;
import dev.rafthttp.sidecar.session.OutgoingSnapshots;
import dev.rafthttp.sidecar.session.PeerLimits;
import dev.rafthttp.sidecar.session.SessionApi;
import dev.rafthttp.sidecar.session.SessionThreads;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.spi.SnapshotReceiver;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.UncheckedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.util.component.LifeCycle;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.eclipse.jetty.util.thread.ScheduledExecutorScheduler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A sidecar that connects a Raft node to a transport. It can be started only once, and must be started and closed by
 * the same thread.
 */
public final class Sidecar implements Service {
    private static final Logger LOG = LoggerFactory.getLogger(Sidecar.class);

    /** The interval for polling the queues during shutdown. There is no notification when they become empty. */
    private static final long POLL_MILLIS = 10;

    /** The minimum time to flush the last messages, even if the node has used up the grace period. */
    private static final Duration MIN_FLUSH = Duration.ofSeconds(1);

    private final SidecarOptions options;
    private final QueuedThreadPool threads = ServiceThreads.named("sidecar");
    private final ScheduledExecutorScheduler scheduler = new ScheduledExecutorScheduler("sidecar-timer", true);
    private final MemberNames names;
    private final Directories directories;
    private final JettyRaftTransport transport;
    private final NodeCallback.Node node;
    private final AdminApi api;
    private OptionalLong drainStartNanos = OptionalLong.empty();

    /** @throws CannotRunException if the snapshot directory is locked by another process, or cannot be written */
    public Sidecar(SidecarOptions options) {
        this(options, System::nanoTime);
    }

    /** @param clock the nanosecond time source by which sessions expire */
    public Sidecar(SidecarOptions options, LongSupplier clock) {
        this(options, clock, Optional.empty(), FieldLimit.CONNECTIONS, storeOf(options));
    }

    /**
     * Creates a sidecar that ignores the snapshot directory of the options.
     *
     * @param guard checks each request on both ports first
     */
    Sidecar(SidecarOptions options, HttpConfiguration.Customizer guard, SnapshotReceiver snapshots) {
        this(options, System::nanoTime, Optional.empty(), FieldLimit.CONNECTIONS.with(guard), directories -> snapshots);
        api.server().addCustomizer(guard);
    }

    /** @param shared the instruments of all members, which see each message once, at its sender */
    Sidecar(SidecarOptions options, Instruments shared) {
        this(options, System::nanoTime, Optional.of(shared), FieldLimit.CONNECTIONS, storeOf(options));
    }

    private Sidecar(
            SidecarOptions options,
            LongSupplier clock,
            Optional<Instruments> shared,
            HttpConnections peerConnections,
            Function<Directories, SnapshotReceiver> store) {
        this.options = options;
        SidecarOptions.Cluster cluster = options.cluster();
        MemberId member = options.member();
        names = new MemberNames(cluster.names());
        directories = new Directories("the sidecar for member " + member);
        Optional<Nemesis> nemesis = shared.flatMap(Instruments::nemesis);
        // In a test cluster, a sidecar's own instruments see only the messages that it delivers.
        Instruments own = nemesis.isPresent()
                ? Instruments.of(Experiment.NONE, Optional.of(member), nemesis.get()::delivered)
                : Instruments.of(options.experiment(), Optional.of(member));
        Instruments instruments = shared.orElse(own);
        NodeEvents events = new NodeEvents(
                instruments.events(),
                member,
                names,
                (task, millis) -> scheduler.schedule(task, millis, TimeUnit.MILLISECONDS));
        SendFailures failures = new SendFailures(System::nanoTime);
        SnapshotEvents progress = new SnapshotEvents(instruments.events(), names, failures);
        SessionThreads sessionThreads = new SessionThreads(threads, scheduler);
        PeerLimits peerLimits = new PeerLimits();
        int maxMessageBytes = options.transport().maxMessageBytes();
        try {
            StagingDirectory snapshots = new StagingDirectory(store.apply(directories));
            NodeCallback callback = new NodeCallback(events, threads, this::node);
            transport = transportBuilder(snapshots, peerConnections)
                    .listener(instruments.metrics().of(member))
                    .listener(callback)
                    .listener(failures)
                    .listener(peerLimits)
                    .listener(instruments.raft().linksOf(member))
                    .listener(progress)
                    .build(callback);
            TransportInternals internals = Internals.of(transport);
            Peers peers = new Peers(
                    internals,
                    member,
                    cluster.peers(),
                    names,
                    cluster.dialect(),
                    options.transport().encoding().checksums(),
                    voters -> {
                        instruments.raft().voters(voters);
                        nemesis.ifPresent(present -> present.statedVoters(member, voters));
                    });
            Outgoing outgoing = new Outgoing(
                    member, peers, internals, instruments, maxMessageBytes, peerLimits, (message, reason, error) -> {
                        events.unsent(message, reason, error);
                        node().attachment().reportLoss(message.to(), message.group(), reason, error);
                    });
            Incoming incoming = new Incoming(member, own, internals, peers);
            Attachment attachment = new Attachment(
                    internals,
                    peers,
                    outgoing,
                    incoming,
                    sessionThreads,
                    clock,
                    isAttached -> nemesis.ifPresent(present -> present.setRunning(member, isAttached)));
            node = new NodeCallback.Node(
                    peers, attachment, new OutgoingSnapshots(internals, outgoing, snapshots, progress, sessionThreads));
        } catch (RuntimeException e) {
            directories.close();
            throw e instanceof UncheckedIOException ? new CannotRunException(String.valueOf(e.getMessage()), e) : e;
        }
        api = new AdminApi(
                options.api(),
                instruments,
                new NodeStatus(transport, node, events, failures, instruments, names, maxMessageBytes),
                cluster.version(),
                new SessionApi(
                        member, cluster.id(), node.attachment(), node.snapshots(), maxMessageBytes, sessionThreads),
                threads);
    }

    private static Function<Directories, SnapshotReceiver> storeOf(SidecarOptions options) {
        return directories -> new FileSnapshotStore(
                directories.lock(Directories.SNAPSHOT_DIR, options.snapshotDir()), options.snapshotQuota());
    }

    private static final class Hooks implements TransportHooks {
        /** {@link NodeCallback} never blocks. */
        @Override
        public Executor reportExecutor(Executor standard) {
            return Runnable::run;
        }
    }

    private NodeCallback.Node node() {
        return node;
    }

    private JettyRaftTransport.Builder transportBuilder(StagingDirectory snapshots, HttpConnections peerConnections) {
        SidecarOptions.Cluster cluster = options.cluster();
        JettyRaftTransport.Builder builder = options.transport()
                .builder(options.member(), cluster.id())
                .advertisedUrls(cluster.self().advertised())
                .peerDialect(cluster.dialect())
                .serverVersion(cluster.version())
                .groups(true)
                .executor(threads)
                .closeTimeout(options.grace());
        Internals.of(builder)
                .snapshotDirectory(snapshots)
                .httpConnections(peerConnections)
                .hooks(new Hooks());
        for (URI url : cluster.self().listen()) {
            UrlHost host = UrlHost.of(url);
            builder.listen(host.name(), host.port());
        }
        return builder;
    }

    /**
     * Starts the sidecar. All ports are bound before any peer is dialed: a port conflict usually means that another
     * sidecar is running for this member, and dialing would replace that sidecar's streams.
     *
     * @throws CannotRunException if a URL cannot be bound
     */
    @Override
    public void start() {
        Interrupts.deferDuring(this::startComponents);
    }

    private void startComponents() {
        api.bind();
        LifeCycle.start(threads);
        LifeCycle.start(scheduler);
        try {
            transport.start();
        } catch (UncheckedIOException e) {
            throw new CannotListenException(options.cluster().self().listen(), e);
        }
        api.start();
        reviewPeers();
        directories.keep();
        SidecarOptions.Cluster cluster = options.cluster();
        LOG.info(
                "started sidecar for member {} in cluster {} with peers {}; node API listening on {}",
                names.displayName(options.member()),
                cluster.id(),
                cluster.peers().stream()
                        .map(NodePeer::id)
                        .sorted()
                        .map(names::displayName)
                        .toList(),
                options.api().listen());
    }

    private void reviewPeers() {
        scheduler.schedule(this::reviewPeers, Peers.REVIEW_INTERVAL);
        node.peers().review();
    }

    @Override
    public void drain() {
        drainStartNanos = OptionalLong.of(System.nanoTime());
        api.drain(grace());
        node.attachment().drain(grace());
    }

    @Override
    public boolean isAttached() {
        return node.attachment().isAttached();
    }

    /** Returns the URLs on which the started sidecar listens for peers. */
    public List<URI> peerUrls() {
        return transport.urls();
    }

    /** Returns the TCP port on which the started sidecar listens for its node. */
    int apiPort() {
        return api.server().port();
    }

    /** See {@link Attachment#inject}. */
    void inject(Envelope envelope) {
        node.attachment().inject(envelope);
    }

    TransportStatus transportStatus() {
        return transport.status();
    }

    @Override
    public Duration grace() {
        return options.grace();
    }

    /** Waits up to the grace period for messages and snapshots in flight, then closes all components. */
    @Override
    public void close() {
        if (awaitIdle()) {
            // Close the transport before ending the session, because peers would treat a detached node as a failure.
            api.detach();
            transport.close();
        }
        node.attachment()
                .refuse(Goodbye.Reason.REASON_SHUTDOWN, "the sidecar is shutting down")
                .toCompletableFuture()
                .join();
        kill();
    }

    /** Waits until nothing is in flight. Returns false if the grace period expires first. */
    private boolean awaitIdle() {
        long now = System.nanoTime();
        long remaining = grace().toNanos() - (now - drainStartNanos.orElse(now));
        long deadline = now + Math.max(remaining, Math.min(grace().toNanos(), MIN_FLUSH.toNanos()));
        try {
            while (true) {
                long outgoing = transport.status().peers().stream()
                        .flatMap(peer -> peer.lanes().values().stream())
                        .mapToLong(lane -> lane.queuedMessages() + lane.inFlight())
                        .sum();
                int snapshots = node.snapshots().size();
                int incoming = node.attachment().status().waiting();
                if (outgoing + snapshots + incoming == 0) {
                    return true;
                }
                if (System.nanoTime() - deadline >= 0) {
                    LOG.warn(
                            "shutdown grace period expired; discarding {}, {} and {}",
                            LogText.count(outgoing, "outgoing message"),
                            LogText.count(snapshots, "outgoing snapshot"),
                            LogText.count(incoming, "incoming message"));
                    return false;
                }
                Thread.sleep(POLL_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Closes all components at once. To the node, this looks like a crash. */
    public void kill() {
        Interrupts.runUninterruptibly("close-sidecar", this::closeComponents);
    }

    private void closeComponents() {
        api.close();
        transport.close();
        LifeCycle.stop(scheduler);
        LifeCycle.stop(threads);
        directories.close();
    }
}
