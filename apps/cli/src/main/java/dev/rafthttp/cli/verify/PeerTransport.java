package dev.rafthttp.cli.verify;

import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.internal.net.UrlHost;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.sidecar.SidecarOptions;
import dev.rafthttp.sidecar.peers.NodePeer;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.UncheckedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Connects one simulated peer to the node over a real transport. Thread-safe. */
final class PeerTransport implements RaftCallback, AutoCloseable {
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(1);

    private final MemberId id;
    private final MemberId node;
    private final MessageHandler handler;
    private final NodePeer peer;
    private final SidecarOptions options;
    private volatile JettyRaftTransport transport;
    private volatile boolean isClosed;
    private volatile boolean isNodeRemoved;

    /** Handles the messages that a peer receives from the node. */
    interface MessageHandler {
        /** Processes a message. The contract is the same as for {@link RaftCallback#process}. */
        CompletionStage<Void> onMessage(PeerTransport receiver, Message message);
    }

    /** @param options the options of the node's sidecar */
    PeerTransport(NodePeer peer, SidecarOptions options, MessageHandler handler) {
        this.id = peer.id();
        this.node = options.member();
        this.handler = handler;
        this.peer = peer;
        this.options = options;
        transport = newTransport();
    }

    private JettyRaftTransport newTransport() {
        JettyRaftTransport.Builder builder = JettyRaftTransport.builder(
                        id, options.cluster().id())
                .advertisedUrls(peer.urls())
                .peerDialect(options.cluster().dialect())
                .serverVersion(options.cluster().version())
                .closeTimeout(CLOSE_TIMEOUT)
                .snapshotReceiver(new FileSnapshotStore(options.snapshotDir().resolveSibling("snapshots-of-" + id)));
        for (URI url : peer.urls()) {
            UrlHost host = UrlHost.of(url);
            builder.listen(host.name(), host.port());
        }
        JettyRaftTransport built = builder.build(this);
        built.addPeer(node, options.cluster().self().advertised());
        return built;
    }

    /**
     * Starts the transport, or restarts it after {@link #close}.
     *
     * @throws CannotRunException if the peer's URLs cannot be bound
     */
    void start() {
        if (isClosed) {
            transport = newTransport();
            isClosed = false;
        }
        try {
            transport.start();
        } catch (UncheckedIOException e) {
            throw new CannotRunException(
                    "cannot start simulated peer " + id + ": " + e.getMessage()
                            + "; its URL must use a local address and an unused port",
                    e);
        }
    }

    MemberId id() {
        return id;
    }

    /** Sends a message to the node on a best-effort basis. */
    void send(Message message) {
        transport.send(message);
    }

    /** Sends a snapshot to the node, with the data transferred separately from the message. */
    CompletableFuture<Void> sendSnapshot(Message message, SnapshotSource data) {
        return transport.sendSnapshot(Envelope.of(message), data).toCompletableFuture();
    }

    /** Returns true if all streams to the node are attached, so that messages are delivered in order. */
    boolean isStreaming() {
        return transport.status().peers().stream()
                .flatMap(each -> each.lanes().entrySet().stream())
                .allMatch(lane ->
                        lane.getKey() == Lane.PIPELINE || lane.getValue().attached());
    }

    /**
     * Returns the number of messages to the node that may have been lost or reordered. This counts messages that were
     * dropped, whose delivery is uncertain, or that were sent over the pipeline instead of a stream.
     */
    long lostOrReorderedMessages() {
        return transport.status().peers().stream()
                .flatMap(each -> each.lanes().entrySet().stream())
                .mapToLong(lane -> lane.getValue().inDoubt()
                        + lane.getValue().dropped().values().stream()
                                .mapToLong(Long::longValue)
                                .sum()
                        + (lane.getKey() == Lane.PIPELINE ? lane.getValue().sent() : 0))
                .sum();
    }

    /** Treats the node as removed from the cluster, and rejects all further requests from its sidecar. */
    void removeNode() {
        isNodeRemoved = true;
        transport.removePeer(node);
    }

    @Override
    public CompletionStage<Void> process(Envelope envelope) {
        return handler.onMessage(this, envelope.message());
    }

    @Override
    public boolean isIdRemoved(MemberId member) {
        return isNodeRemoved && member.equals(node);
    }

    @Override
    public void reportUnreachable(MemberId member) {}

    @Override
    public void reportSnapshot(Envelope snapshot, SnapshotStatus status) {}

    @Override
    public void reportRemoved(RemovedMemberException cause) {}

    @Override
    public void close() {
        isClosed = true;
        transport.close();
    }
}
