package dev.rafthttp.sidecar;

import dev.rafthttp.Envelope;
import dev.rafthttp.HeapLimits;
import dev.rafthttp.UrlHost;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.admin.config.Service;
import dev.rafthttp.admin.events.EventLog;
import dev.rafthttp.admin.events.EventsApi;
import dev.rafthttp.admin.faults.FaultInjector;
import dev.rafthttp.admin.faults.FaultsApi;
import dev.rafthttp.admin.http.ApiServer;
import dev.rafthttp.admin.http.CannotListenException;
import dev.rafthttp.admin.http.Health;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.http.ReaderLimit;
import dev.rafthttp.admin.http.SnapshotRateApi;
import dev.rafthttp.admin.metrics.MetricsApi;
import dev.rafthttp.admin.raft.RaftObserver;
import dev.rafthttp.admin.safety.SafetyWatch;
import dev.rafthttp.admin.state.Directories;
import dev.rafthttp.admin.tap.Tap;
import dev.rafthttp.metrics.export.PrometheusMetrics;
import dev.rafthttp.sidecar.messages.CallbackPoster;
import dev.rafthttp.sidecar.messages.DroppedGroups;
import dev.rafthttp.sidecar.messages.NodeEvents;
import dev.rafthttp.sidecar.messages.NodeFaults;
import dev.rafthttp.sidecar.messages.NodeInbox;
import dev.rafthttp.sidecar.messages.NodeLink;
import dev.rafthttp.sidecar.messages.Outgoing;
import dev.rafthttp.sidecar.messages.Readers;
import dev.rafthttp.sidecar.peers.Peers;
import dev.rafthttp.sidecar.peers.PeersApi;
import dev.rafthttp.sidecar.peers.RemovedMembers;
import dev.rafthttp.sidecar.snapshots.OutgoingSnapshots;
import dev.rafthttp.sidecar.snapshots.ReceivedSnapshots;
import dev.rafthttp.sidecar.snapshots.SnapshotEvents;
import dev.rafthttp.sidecar.snapshots.SnapshotsApi;
import dev.rafthttp.sidecar.snapshots.SourceDirectory;
import dev.rafthttp.sidecar.status.NodeStatus;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.UncheckedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.eclipse.jetty.server.Handler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A running sidecar, between a transport and the node. Started once, by one thread, which also closes it. */
public final class Sidecar implements Service {
    private static final Logger LOG = LoggerFactory.getLogger(Sidecar.class);

    /** Received snapshot data that the node has not deleted by then is deleted. */
    private static final Duration SNAPSHOT_MAX_AGE = Duration.ofDays(1);

    private final SidecarOptions options;
    private final Directories folders;
    private final NodeInbox inbox;
    private final Optional<FaultInjector> faults;
    private final RemovedMembers removed = new RemovedMembers();
    private final SafetyWatch safety;
    private final Tap tap;
    private final RaftObserver raft;
    private final PrometheusMetrics metrics = new PrometheusMetrics();
    private final EventLog log = new EventLog();
    private final EventsApi events;
    private final ReceivedSnapshots snapshotStore;
    private final Peers peers;
    private final JettyRaftTransport transport;
    private final Outgoing outgoing;
    private final NodeLink link;
    private final Health health;
    private final ApiServer api;
    private final Drain drain;

    /**
     * @throws dev.rafthttp.admin.state.StateFileException if there is a file of peers that cannot be read
     * @throws CannotRunException if another process uses a directory, or it cannot be created or written
     */
    public Sidecar(SidecarOptions options) {
        this(options, UnaryOperator.identity());
    }

    /**
     * As above, with a handler that sees the node's requests.
     *
     * @param around makes the handler, which passes the requests on to the given one
     */
    public Sidecar(SidecarOptions options, UnaryOperator<Handler> around) {
        this.options = options;
        SidecarOptions.Cluster cluster = options.cluster();
        HeapLimits limits = options.transport().limits();
        inbox = new NodeInbox(limits.queueBytes(), this::backlogFull);
        folders = new Directories("the sidecar of member " + options.member());
        safety = new SafetyWatch(options.experiment(), log);
        tap = new Tap(safety::saw);
        raft = new RaftObserver(Optional.of(options.member()));
        NodeEvents nodeEvents = new NodeEvents(log, options.member(), cluster.names());
        events = new EventsApi(log);
        faults = options.experiment().makesFaults() ? Optional.of(new FaultInjector()) : Optional.empty();
        Optional<NodeFaults> nodeFaults = faults.map(made -> new NodeFaults(made, options.member()));
        NodeCallback node = new NodeCallback(
                nodeFaults.map(made -> made.before(inbox::put)).orElse(inbox::put),
                removed,
                nodeEvents,
                new DroppedGroups(nodeEvents, this::later),
                tap,
                raft,
                options.member());
        FileSnapshotStore files = orReleased(() -> new FileSnapshotStore(
                folders.take(Directories.SNAPSHOT_DIR, options.storage().snapshotDir()),
                options.storage().snapshotQuota()));
        snapshotStore = new ReceivedSnapshots(files);
        SnapshotEvents progress = new SnapshotEvents(nodeEvents);
        transport = orReleased(() -> transport(node, progress));
        peers = orReleased(() -> new Peers(
                transport,
                options.member(),
                cluster.id(),
                cluster.dialect(),
                removed,
                cluster.peers(),
                folders.take(Directories.STATE_DIR, options.storage().stateDir()),
                ApiSettings.MAX_PEERS));
        outgoing = new Outgoing(
                options.member(),
                peers,
                nodeFaults.map(made -> made.before(transport.streams())).orElse(transport.streams()),
                nodeEvents,
                tap,
                raft,
                limits.receiveBytes());
        link = options.callback()
                .<NodeLink>map(to -> new CallbackPoster(to.url(), options.api().token(), to.trustedCa(), inbox))
                .orElseGet(() -> new Readers(inbox));
        OutgoingSnapshots snapshots = new OutgoingSnapshots(
                transport,
                outgoing,
                progress,
                files,
                new SourceDirectory(options.snapshotSourceDir()),
                ApiSettings.MAX_CONNECTIONS / 2);
        drain = new Drain(transport, inbox, link, snapshots);
        NodeStatus status = new NodeStatus(transport, inbox, link, outgoing, raft, log, cluster.names());
        MetricsApi metricsApi = new MetricsApi(metrics, raft, safety.metrics(status.metrics()));
        health = new Health(transport::threads);
        Handler handler = new NodeApi(
                outgoing,
                link,
                new PeersApi(peers, cluster.dialect()),
                status,
                events,
                new SnapshotsApi(snapshots, snapshotStore, SNAPSHOT_MAX_AGE),
                tap,
                safety,
                new FaultsApi(faults, cluster.names()::named),
                new SnapshotRateApi(transport::snapshotRate, transport::setSnapshotRate),
                metricsApi,
                health,
                Json.version(cluster.version()));
        api = new ApiServer(
                options.api().listen(),
                options.api().token(),
                options.api().tls(),
                around.apply(new ReaderLimit(
                        ApiSettings.MAX_READERS, handler, Tap.PATH, EventsApi.PATH)),
                ApiSettings.MAX_CONNECTIONS);
    }

    private void backlogFull(Envelope received) {
        transport.streams().backlogFull(received);
    }

    private void later(Runnable task, long delayMillis) {
        api.schedule(task, delayMillis);
    }

    private JettyRaftTransport transport(NodeCallback node, SnapshotEvents progress) {
        SidecarOptions.Cluster cluster = options.cluster();
        JettyRaftTransport.Builder builder = options.transport()
                .builder(options.member(), cluster.id())
                .peerUrls(cluster.self().advertised())
                .peerDialect(cluster.dialect())
                .serverVersion(cluster.version())
                .groups(true)
                .closeTimeout(options.grace())
                .listener(metrics.of(options.member()))
                .listener(node.metrics())
                .listener(raft.linksOf(options.member()))
                .listener(progress)
                .snapshots(snapshotStore);
        for (URI url : cluster.self().listen()) {
            UrlHost host = UrlHost.of(url);
            builder.listen(host.name(), host.port());
        }
        return builder.build(node);
    }

    /**
     * Binds all ports before it dials a peer. If another process has one of them, it is most often another sidecar of
     * this member, and a dial would replace the streams of that sidecar.
     *
     * @throws CannotRunException if a URL cannot be bound
     */
    @Override
    public void start() {
        api.bind();
        try {
            transport.start();
        } catch (UncheckedIOException e) {
            throw new CannotListenException(options.cluster().self().listen(), e);
        }
        link.start();
        health.start();
        api.start();
        folders.keep();
        SidecarOptions.Cluster cluster = options.cluster();
        LOG.info(
                "sidecar of member {} in cluster {}, peers {}, for its node at {}",
                cluster.names().shown(options.member()),
                cluster.id(),
                peers.all().stream()
                        .map(peer -> cluster.names().shown(peer.id()))
                        .toList(),
                options.api().listen());
    }

    /** Releases the directories if the sidecar cannot run. */
    private <T> T orReleased(Supplier<T> step) {
        try {
            return step.get();
        } catch (RuntimeException e) {
            folders.close();
            throw e instanceof UncheckedIOException ? new CannotRunException(String.valueOf(e.getMessage()), e) : e;
        }
    }

    @Override
    public void drain() {
        drain.begin();
        health.drain();
        log.draining(grace());
    }

    /** A node that has exited may have left its last messages in a post that is not read to its end yet. */
    @Override
    public boolean isAttached() {
        return link.isAttached() || outgoing.hasOpenPosts();
    }

    @Override
    public Duration grace() {
        return options.grace();
    }

    NodeInbox inbox() {
        return inbox;
    }

    /** How many messages have been handed to the node. */
    public long handedOver() {
        return inbox.status().taken();
    }

    /**
     * Waits until messages and snapshots in progress have arrived, but not longer than the grace; then closes
     * everything.
     */
    @Override
    public void close() {
        outgoing.close();
        drain.await(options.grace());
        end();
    }

    /** Closes everything as if the process had been killed: the node is not told what becomes of its messages. */
    public void kill() {
        // First, because the end of the transport causes events.
        api.close();
        end();
    }

    private void end() {
        health.close();
        inbox.close();
        link.close();
        // Before the transport, whose end would otherwise cause an event for every peer.
        events.close();
        faults.ifPresent(FaultInjector::close);
        transport.close();
        tap.close();
        api.close();
        folders.close();
    }

    @Override
    public String toString() {
        return "sidecar of member " + options.member() + ", " + transport + ", " + link;
    }
}
