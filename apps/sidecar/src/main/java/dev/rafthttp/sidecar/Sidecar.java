package dev.rafthttp.sidecar;

import dev.rafthttp.Envelope;
import dev.rafthttp.HeapLimits;
import dev.rafthttp.MemberId;
import dev.rafthttp.UrlHost;
import dev.rafthttp.admin.api.AdminApi;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.admin.config.Service;
import dev.rafthttp.admin.faults.FaultInjector;
import dev.rafthttp.admin.http.CannotListenException;
import dev.rafthttp.admin.http.ServiceThreads;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.admin.state.Directories;
import dev.rafthttp.sidecar.messages.CallbackPoster;
import dev.rafthttp.sidecar.messages.DroppedGroups;
import dev.rafthttp.sidecar.messages.MessagesApi;
import dev.rafthttp.sidecar.messages.NodeEvents;
import dev.rafthttp.sidecar.messages.NodeInbox;
import dev.rafthttp.sidecar.messages.NodeLink;
import dev.rafthttp.sidecar.messages.NodePath;
import dev.rafthttp.sidecar.messages.Outgoing;
import dev.rafthttp.sidecar.messages.Readers;
import dev.rafthttp.sidecar.peers.Peers;
import dev.rafthttp.sidecar.peers.PeersApi;
import dev.rafthttp.sidecar.snapshots.OutgoingSnapshots;
import dev.rafthttp.sidecar.snapshots.ReceivedSnapshots;
import dev.rafthttp.sidecar.snapshots.SnapshotEvents;
import dev.rafthttp.sidecar.snapshots.SnapshotsApi;
import dev.rafthttp.sidecar.snapshots.SourceDirectory;
import dev.rafthttp.sidecar.status.NodeStatus;
import dev.rafthttp.spi.Direction;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.UncheckedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.util.component.LifeCycle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A running sidecar, between a transport and the node. Started once, by one thread, which also closes it. */
public final class Sidecar implements Service {
    private static final Logger LOG = LoggerFactory.getLogger(Sidecar.class);

    /** Received snapshot data that the node has not deleted by then is deleted. */
    private static final Duration SNAPSHOT_MAX_AGE = Duration.ofDays(1);

    private final SidecarOptions options;
    private final ServiceThreads threads = ServiceThreads.named("sidecar");
    private final Directories folders;
    private final NodeInbox inbox;
    private final Instruments instruments;
    private final ReceivedSnapshots snapshotStore;
    private final Peers peers;
    private final JettyRaftTransport transport;
    private final Outgoing outgoing;
    private final NodeLink link;
    private final AdminApi api;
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
        instruments = Instruments.of(options.experiment(), Optional.of(options.member()));
        NodeEvents nodeEvents = new NodeEvents(instruments.events(), options.member(), cluster.names());
        Set<MemberId> removed = ConcurrentHashMap.newKeySet();
        NodeCallback node = new NodeCallback(
                instruments.faults().map(this::deliverWith).orElse(inbox::put),
                removed,
                nodeEvents,
                new DroppedGroups(nodeEvents, this::later),
                instruments,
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
                options.transport().encoding().checksums(),
                removed,
                cluster.peers(),
                folders.take(Directories.STATE_DIR, options.storage().stateDir())));
        outgoing = new Outgoing(
                options.member(), peers, transport.streams(), nodeEvents, instruments, limits.receiveBytes());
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
        NodeStatus status = new NodeStatus(transport, inbox, link, outgoing, instruments, cluster.names());
        Handler endpoints = new Handler.Sequence(
                new MessagesApi(outgoing, link),
                new PeersApi(peers, cluster.dialect()),
                new SnapshotsApi(snapshots, snapshotStore, SNAPSHOT_MAX_AGE));
        api = new AdminApi(options.api(), instruments, status, cluster.version(), endpoints, around, threads);
    }

    private Function<Envelope, CompletionStage<Void>> deliverWith(FaultInjector faults) {
        return envelope -> {
            RoutedMessage routed = RoutedMessage.receivedBy(options.member(), envelope);
            return faults.pass(
                    routed, new NodePath(transport.streams(), Direction.INBOUND, routed, () -> inbox.put(envelope)));
        };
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
                .executor(threads.pool())
                .eventLoop(threads.loop())
                .closeTimeout(options.grace())
                .listener(instruments.metrics().of(options.member()))
                .listener(node.metrics())
                .listener(instruments.raft().linksOf(options.member()))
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
        LifeCycle.start(threads.pool());
        try {
            transport.start();
        } catch (UncheckedIOException e) {
            throw new CannotListenException(options.cluster().self().listen(), e);
        }
        link.start();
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
        api.drain(grace());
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
        inbox.close();
        link.close();
        api.detach();
        transport.close();
        api.close();
        LifeCycle.stop(threads.pool());
        folders.close();
    }
}
