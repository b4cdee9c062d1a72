package dev.rafthttp.sidecar;

import dev.rafthttp.DropReason;
import dev.rafthttp.MemberId;
import dev.rafthttp.TlsStatus;
import dev.rafthttp.TransportStatus;
import dev.rafthttp.admin.api.AdminApi;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.admin.config.Service;
import dev.rafthttp.admin.extension.SessionListener;
import dev.rafthttp.admin.http.CannotListenException;
import dev.rafthttp.admin.http.FieldLimit;
import dev.rafthttp.admin.http.ServiceThreads;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.admin.member.NodeEvents;
import dev.rafthttp.admin.member.SendFailures;
import dev.rafthttp.admin.state.Directories;
import dev.rafthttp.admin.state.SnapshotSpace;
import dev.rafthttp.internal.concurrent.Interrupts;
import dev.rafthttp.internal.http.HttpConnections;
import dev.rafthttp.internal.http.PlainPortWarning;
import dev.rafthttp.internal.jetty.FallbackPool;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.net.UrlHost;
import dev.rafthttp.internal.node.RelayHooks;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.internal.snapshot.receive.StagingDirectory;
import dev.rafthttp.session.Goodbye;
import dev.rafthttp.sidecar.events.SnapshotEvents;
import dev.rafthttp.sidecar.peers.MemberNames;
import dev.rafthttp.sidecar.peers.NodePeer;
import dev.rafthttp.sidecar.peers.Peers;
import dev.rafthttp.sidecar.session.Incoming;
import dev.rafthttp.sidecar.session.Outgoing;
import dev.rafthttp.sidecar.session.OutgoingSnapshots;
import dev.rafthttp.sidecar.session.SessionApi;
import dev.rafthttp.sidecar.session.SessionReports;
import dev.rafthttp.sidecar.session.SessionThreads;
import dev.rafthttp.sidecar.session.Sessions;
import dev.rafthttp.spi.SnapshotReceiver;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.UncheckedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.util.component.LifeCycle;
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
    private final Instruments instruments;
    private final Environment environment;
    private final FallbackPool threads = ServiceThreads.named("sidecar");
    private final ScheduledExecutorScheduler scheduler = new ScheduledExecutorScheduler("sidecar-timer", true);
    private final SessionThreads sessionThreads = new SessionThreads(threads, scheduler);
    private final SendFailures failures = new SendFailures(System::nanoTime);

    private final MemberNames names;
    private final Directories directories;
    private final NodeEvents events;
    private final SnapshotEvents progress;
    private final StagingDirectory snapshots;
    private final JettyRaftTransport transport;
    private final SessionReports.Parts node;
    private final AdminApi api;
    private OptionalLong drainStartNanos = OptionalLong.empty();

    /**
     * What a sidecar takes from its surroundings.
     *
     * @param clock the nanosecond time source by which sessions expire
     * @param guard checks each request on both ports first
     * @param store opens the store for snapshots
     */
    record Environment(
            LongSupplier clock,
            Optional<HttpConfiguration.Customizer> guard,
            Function<Directories, SnapshotReceiver> store) {}

    /**
     * Creates a sidecar without starting it.
     *
     * @param instruments the member's own, or those that all sidecars of this process share
     * @throws CannotRunException if the snapshot directory is locked by another process, or cannot be written
     */
    public Sidecar(SidecarOptions options, Instruments instruments) {
        this(options, instruments, System::nanoTime);
    }

    /** @param clock the nanosecond time source by which sessions expire */
    public Sidecar(SidecarOptions options, Instruments instruments, LongSupplier clock) {
        this(
                options,
                instruments,
                new Environment(
                        clock,
                        Optional.empty(),
                        directories -> directories.openSnapshots(options.snapshotDir(), options.snapshotQuota())));
    }

    /**
     * Throws and logs what a start would without a peer, but binds, locks and changes nothing.
     *
     * @return the state of the TLS files
     */
    public static List<TlsStatus> check(SidecarOptions options, Instruments instruments) {
        SnapshotReceiver none = Directories.dryRun().openSnapshots(options.snapshotDir(), options.snapshotQuota());
        Sidecar sidecar =
                new Sidecar(options, instruments, new Environment(System::nanoTime, Optional.empty(), any -> none));
        try {
            SidecarOptions.Self self = options.cluster().self();
            new PlainPortWarning().check(self.listen());
            List<URI> peers = options.cluster().peers().stream()
                    .flatMap(peer -> peer.urls().stream())
                    .toList();
            TransportInternals.of(sidecar.transport).peers().checkListenerFor(peers, self.listen(), self.advertised());
            return List.of(sidecar.transport.status().tls(), options.api().inspectTls());
        } finally {
            sidecar.kill();
        }
    }

    Sidecar(SidecarOptions options, Instruments instruments, Environment environment) {
        this.options = options;
        this.instruments = instruments;
        this.environment = environment;
        names = new MemberNames(options.cluster().names());
        directories = new Directories("the sidecar for member " + options.member());
        events = new NodeEvents(
                instruments.events(),
                options.member(),
                names::displayName,
                (task, millis) -> scheduler.schedule(task, millis, TimeUnit.MILLISECONDS));
        progress = new SnapshotEvents(instruments.events(), instruments.raft(), options.member(), names, failures);
        SessionReports reports = new SessionReports(events, threads, this::node);
        try {
            snapshots = new StagingDirectory(environment.store.apply(directories));
            transport = newTransport(reports);
            node = newNode();
        } catch (RuntimeException e) {
            directories.close();
            throw e instanceof UncheckedIOException ? new CannotRunException(String.valueOf(e.getMessage()), e) : e;
        }
        api = newApi();
    }

    private SessionReports.Parts node() {
        return node;
    }

    /** Creates the side that faces the peers. */
    private JettyRaftTransport newTransport(SessionReports reports) {
        SidecarOptions.Cluster cluster = options.cluster();

        JettyRaftTransport.Builder builder = options.transport()
                .builder(options.member(), cluster.id())
                .advertisedUrls(cluster.self().advertised())
                .peerDialect(cluster.dialect())
                .serverVersion(cluster.version())
                .groups(true)
                .executor(threads)
                .closeTimeout(options.grace())
                .listener(instruments.metrics().of(options.member()))
                .listener(events)
                .listener(reports)
                .listener(failures)
                .listener(instruments.raft().linksOf(options.member()))
                .listener(progress);
        for (URI url : cluster.self().listen()) {
            UrlHost host = UrlHost.of(url);
            builder.listen(host.name(), host.port());
        }
        HttpConnections connections =
                environment.guard.map(FieldLimit.CONNECTIONS::with).orElse(FieldLimit.CONNECTIONS);
        return (JettyRaftTransport)
                TransportInternals.Builder.of(builder).buildFor(reports, snapshots, RelayHooks.NONE, connections);
    }

    /** Creates the side that faces the node. */
    private SessionReports.Parts newNode() {
        MemberId member = options.member();
        TransportInternals internals = TransportInternals.of(transport);
        SessionListener listener = instruments.extension().sessions();
        Peers peers = new Peers(
                internals,
                member,
                options.cluster().peers(),
                names,
                options.cluster().dialect(),
                options.transport().encoding().checksums(),
                (voters, learners) -> {
                    instruments.raft().voters(voters);
                    listener.statedMembership(member, voters, learners);
                });
        Outgoing outgoing = new Outgoing(
                member, peers, internals, instruments, options.transport().maxMessageBytes(), this::unsent);

        return new SessionReports.Parts(
                peers,
                new Sessions(
                        member,
                        internals,
                        peers,
                        outgoing,
                        new Incoming(member, instruments, internals, peers),
                        sessionThreads,
                        environment.clock,
                        instruments,
                        events),
                new OutgoingSnapshots(internals, outgoing, snapshots, progress, events::countUnsent, sessionThreads));
    }

    private void unsent(RoutedMessage message, DropReason reason, String error) {
        events.unsent(message, reason, error);
        node.sessions().reportLoss(message.to(), message.group(), reason, error);
    }

    /** Creates the HTTP API, which also accepts the node's sessions. */
    private AdminApi newApi() {
        SidecarOptions.Cluster cluster = options.cluster();
        int maxMessageBytes = options.transport().maxMessageBytes();
        AdminApi created = new AdminApi(
                options.api(),
                instruments,
                new NodeStatus(
                        transport,
                        node,
                        events,
                        failures,
                        new SnapshotSpace(snapshots),
                        instruments,
                        names,
                        maxMessageBytes),
                cluster.version(),
                new SessionApi(
                        options.member(),
                        cluster.id(),
                        node.sessions(),
                        node.snapshots(),
                        maxMessageBytes,
                        sessionThreads),
                threads);
        environment.guard.ifPresent(created.server()::addCustomizer);
        return created;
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
        node.sessions().drain(grace());
    }

    @Override
    public boolean isAttached() {
        return node.sessions().isAttached();
    }

    /** Returns the URLs on which the started sidecar listens for peers. */
    public List<URI> peerUrls() {
        return transport.urls();
    }

    /** Returns the TCP port on which the started sidecar listens for its node. */
    int apiPort() {
        return api.server().port();
    }

    public TransportStatus transportStatus() {
        return transport.status();
    }

    /** Returns the number of messages to current and former peers that were dropped. */
    public long droppedMessages() {
        return failures.droppedMessages();
    }

    @Override
    public Duration grace() {
        return options.grace();
    }

    @Override
    public Optional<String> nameOf(MemberId id) {
        return names.find(id);
    }

    /** Waits up to the grace period for messages and snapshots in flight, then closes all components. */
    @Override
    public void close() {
        if (awaitIdle()) {
            // Close the transport before ending the session, because peers would treat a detached node as a failure.
            api.detach();
            transport.close();
        }
        node.sessions()
                .reject(Goodbye.Reason.REASON_SHUTDOWN, "the sidecar is shutting down")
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
                int transfers = node.snapshots().size();
                int incoming = node.sessions().status().waiting();
                if (outgoing + transfers + incoming == 0) {
                    return true;
                }
                if (System.nanoTime() - deadline >= 0) {
                    LOG.warn(
                            "shutdown grace period expired; discarding {}, {} and {}",
                            LogText.count(outgoing, "outgoing message"),
                            LogText.count(transfers, "outgoing snapshot"),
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
