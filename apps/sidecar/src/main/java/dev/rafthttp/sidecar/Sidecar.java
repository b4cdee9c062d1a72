package dev.rafthttp.sidecar;

import dev.rafthttp.DropReason;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.api.AdminApi;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.admin.config.Service;
import dev.rafthttp.admin.http.CannotListenException;
import dev.rafthttp.admin.http.ServiceThreads;
import dev.rafthttp.admin.state.Directories;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.net.UrlHost;
import dev.rafthttp.internal.server.BuilderInternals;
import dev.rafthttp.sidecar.messages.CallbackPoster;
import dev.rafthttp.sidecar.messages.DropReports;
import dev.rafthttp.sidecar.messages.MessagesApi;
import dev.rafthttp.sidecar.messages.NodeAttachment;
import dev.rafthttp.sidecar.messages.NodeEvents;
import dev.rafthttp.sidecar.messages.NodeLink;
import dev.rafthttp.sidecar.messages.Outgoing;
import dev.rafthttp.sidecar.messages.Readers;
import dev.rafthttp.sidecar.messages.SendFailures;
import dev.rafthttp.sidecar.messages.SuspensionDetector;
import dev.rafthttp.sidecar.messages.UnsentMessages;
import dev.rafthttp.sidecar.peers.Peers;
import dev.rafthttp.sidecar.peers.PeersApi;
import dev.rafthttp.sidecar.snapshots.IncomingSnapshots;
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
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.util.component.LifeCycle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A sidecar that connects a Raft node to a transport. It can be started only once, and must be started and closed by
 * the same thread.
 */
public final class Sidecar implements Service {
    private static final Logger LOG = LoggerFactory.getLogger(Sidecar.class);

    /** Received snapshot data expires after this time if the node has not deleted it. */
    private static final Duration SNAPSHOT_MAX_AGE = Duration.ofDays(1);

    private final SidecarOptions options;
    private final ServiceThreads threads = ServiceThreads.named("sidecar");
    private final Directories directories;
    private final NodeAttachment attachment;
    private final SuspensionDetector suspension;
    private final Incoming incoming;
    private final Instruments instruments;
    private final ReceivedSnapshots snapshotStore;
    private final Peers peers;
    private final JettyRaftTransport transport;
    private final Outgoing outgoing;
    private final NodeLink link;
    private final AdminApi api;
    private final Drain drain;

    /**
     * @throws dev.rafthttp.admin.state.StateFileException if the peers file exists but cannot be read
     * @throws CannotRunException if a directory is locked by another process, or cannot be created or written
     */
    public Sidecar(SidecarOptions options) {
        this(options, UnaryOperator.identity());
    }

    /**
     * Creates a sidecar with a handler that intercepts the node's requests.
     *
     * @param around wraps the API handler
     */
    public Sidecar(SidecarOptions options, UnaryOperator<Handler> around) {
        this.options = options;
        SidecarOptions.Cluster cluster = options.cluster();

        directories = new Directories("the sidecar for member " + options.member());
        instruments = Instruments.of(options.experiment(), Optional.of(options.member()));
        NodeEvents nodeEvents = new NodeEvents(instruments.events(), options.member(), cluster.names());
        Set<MemberId> removed = ConcurrentHashMap.newKeySet();
        DropReports drops = new DropReports(nodeEvents, this::schedule);
        SendFailures failures = new SendFailures(System::nanoTime);
        UnsentMessages unsent = new UnsentMessages(nodeEvents, drops, failures, this::schedule);
        NodeCallback node = new NodeCallback(
                options.member(),
                removed,
                nodeEvents,
                drops,
                unsent,
                failures,
                envelope -> incoming().process(envelope));
        FileSnapshotStore files = releaseOnFailure(() -> new FileSnapshotStore(
                directories.lock(Directories.SNAPSHOT_DIR, options.storage().snapshotDir()),
                options.storage().snapshotQuota()));
        snapshotStore = new ReceivedSnapshots(files);
        SnapshotEvents progress = new SnapshotEvents(nodeEvents);
        transport = releaseOnFailure(() -> transport(node, progress, failures));
        int maxMessageBytes = options.transport().maxMessageBytes();
        attachment = new NodeAttachment(transport, MemoryBudget.ofProcess());
        suspension = new SuspensionDetector(System::nanoTime, () -> attachment.detach("the sidecar was suspended"));
        incoming = new Incoming(options.member(), instruments, transport, attachment, suspension);
        peers = releaseOnFailure(() -> new Peers(
                transport,
                options.member(),
                cluster.id(),
                cluster.dialect(),
                options.transport().encoding().checksums(),
                removed,
                cluster.peers(),
                directories.lock(Directories.STATE_DIR, options.storage().stateDir())));
        outgoing = new Outgoing(options.member(), peers, transport, unsent, suspension, instruments, maxMessageBytes);
        link = options.callback()
                .<NodeLink>map(to -> new CallbackPoster(to.url(), options.api().token(), to.trustedCa(), attachment))
                .orElseGet(() -> new Readers(attachment));
        OutgoingSnapshots snapshots = new OutgoingSnapshots(
                transport,
                outgoing,
                progress,
                files,
                new SourceDirectory(options.snapshotSourceDir()),
                ApiSettings.MAX_CONNECTIONS / 2,
                maxMessageBytes,
                threads.pool());
        drain = new Drain(transport, attachment, link, snapshots);
        NodeStatus status = new NodeStatus(
                transport, attachment, link, outgoing, instruments, cluster.names(), maxMessageBytes, failures::addTo);
        Handler endpoints = new Handler.Sequence(
                new MessagesApi(outgoing, snapshots, link),
                new PeersApi(peers, cluster.dialect()),
                new SnapshotsApi(snapshots, snapshotStore, SNAPSHOT_MAX_AGE));
        api = new AdminApi(options.api(), instruments, status, cluster.version(), endpoints, around, threads);
    }

    /**
     * Returns the {@link Incoming} instance. Callers look it up lazily, because it and the transport depend on each
     * other.
     */
    private Incoming incoming() {
        return incoming;
    }

    private void schedule(Runnable task, long delayMillis) {
        api.schedule(task, delayMillis);
    }

    private JettyRaftTransport transport(NodeCallback node, SnapshotEvents progress, SendFailures failures) {
        SidecarOptions.Cluster cluster = options.cluster();
        JettyRaftTransport.Builder builder = options.transport()
                .builder(options.member(), cluster.id())
                .advertisedUrls(cluster.self().advertised())
                .peerDialect(cluster.dialect())
                .serverVersion(cluster.version())
                .groups(true)
                .executor(threads.pool())
                .closeTimeout(options.grace())
                .listener(instruments.metrics().of(options.member()))
                .listener(node)
                .listener(failures)
                .listener(instruments.raft().linksOf(options.member()))
                .listener(progress)
                .snapshotReceiver(new IncomingSnapshots(snapshotStore, this::incoming));
        ((BuilderInternals) builder).eventLoop(threads.loop());
        for (URI url : cluster.self().listen()) {
            UrlHost host = UrlHost.of(url);
            builder.listen(host.name(), host.port());
        }
        return builder.build(node);
    }

    /**
     * Starts the sidecar. All ports are bound before any peer is dialed: a port conflict usually means that another
     * sidecar is running for this member, and dialing would replace that sidecar's streams.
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
        suspension.start(this::schedule);
        directories.keep();
        SidecarOptions.Cluster cluster = options.cluster();
        LOG.info(
                "started sidecar for member {} in cluster {} with peers {}; node API listening on {}",
                cluster.names().displayName(options.member()),
                cluster.id(),
                peers.all().stream()
                        .map(peer -> cluster.names().displayName(peer.id()))
                        .toList(),
                options.api().listen());
    }

    /** Runs an initialization step, and releases the directory locks if it fails. */
    private <T> T releaseOnFailure(Supplier<T> step) {
        try {
            return step.get();
        } catch (RuntimeException e) {
            directories.close();
            throw e instanceof UncheckedIOException ? new CannotRunException(String.valueOf(e.getMessage()), e) : e;
        }
    }

    @Override
    public void drain() {
        drain.begin();
        api.drain(grace());
    }

    /**
     * Returns whether a node is attached or a POST request is still open. An open request may contain the last messages
     * from a node that has already exited.
     */
    @Override
    public boolean isAttached() {
        return attachment.isAttached() || outgoing.hasOpenPosts();
    }

    @Override
    public Duration grace() {
        return options.grace();
    }

    /** Returns the number of messages delivered to the node. */
    public long handedOver() {
        return attachment.status().taken();
    }

    /** Returns the number of outgoing messages dropped for the given reason before they reached the transport. */
    public long unsent(DropReason reason) {
        return outgoing.unsent().counts().getOrDefault(reason, 0L);
    }

    /** Waits up to the grace period for in-flight messages and snapshots, then closes all components. */
    @Override
    public void close() {
        outgoing.close();
        if (drain.await(options.grace())) {
            // Close the transport before detaching the node, because peers would treat a detached node as a failure.
            api.detach();
            transport.close();
        }
        closeAll();
    }

    /** Simulates a crash: closes all components without reporting the outcome of pending messages to the node. */
    public void kill() {
        // Close the API first, because closing the transport emits events.
        api.close();
        closeAll();
    }

    private void closeAll() {
        attachment.close();
        link.close();
        api.detach();
        transport.close();
        api.close();
        LifeCycle.stop(threads.pool());
        directories.close();
    }
}
