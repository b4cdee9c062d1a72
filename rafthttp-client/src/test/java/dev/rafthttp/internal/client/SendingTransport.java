package dev.rafthttp.internal.client;

import dev.rafthttp.Dialect;
import dev.rafthttp.Direction;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.StreamType;
import dev.rafthttp.TransportStatus;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.jetty.TransportRuntime;
import dev.rafthttp.internal.node.RelayHooks;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.spi.TransportListener;
import java.net.URI;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** A transport that has a {@link PeerManager} but no server. */
final class SendingTransport implements RaftTransport {
    private final TransportRuntime runtime;
    private final boolean ownsRuntime;
    private final PeerManager manager;

    SendingTransport(TransportConfig config, RaftCallback callback) {
        this(config, callback, TransportListener.NONE);
    }

    SendingTransport(TransportConfig config, RaftCallback callback, TransportListener listener) {
        this(new TransportRuntime(config, callback, List.of(listener), RelayHooks.NONE), true);
    }

    /** Creates a transport whose runtime the test starts and closes. */
    SendingTransport(TransportRuntime runtime) {
        this(runtime, false);
    }

    private SendingTransport(TransportRuntime runtime, boolean ownsRuntime) {
        this.runtime = runtime;
        this.ownsRuntime = ownsRuntime;
        this.manager = new PeerManager(runtime);
    }

    @Override
    public void start() {
        if (ownsRuntime) {
            runtime.start();
        }
        manager.start();
    }

    @Override
    public void close() {
        if (manager.beginClose()) {
            runtime.runShutdown(() -> {
                manager.finishStreams();
                manager.stop();
                if (ownsRuntime) {
                    runtime.close();
                }
            });
        }
    }

    PeerTable peers() {
        return (PeerTable) manager.registry();
    }

    void setPeers(Map<MemberId, List<URI>> members, Function<MemberId, Dialect> dialects) {
        manager.setPeers(members, dialects);
    }

    boolean dial(MemberId id, StreamType type) {
        return manager.dial(id, type);
    }

    void closeStream(MemberId id, StreamType type, Direction direction, Throwable cause) {
        manager.closeStream(id, type, direction, cause);
    }

    @Override
    public void send(Envelope envelope) {
        manager.send(envelope);
    }

    @Override
    public void send(Message message) {
        manager.send(message);
    }

    @Override
    public void send(List<Message> messages) {
        manager.send(messages);
    }

    @Override
    public void sendAll(List<Envelope> envelopes) {
        manager.sendAll(envelopes);
    }

    @Override
    public CompletionStage<Void> sendSnapshot(Envelope snapshot, SnapshotSource data) {
        return manager.sendSnapshot(snapshot, data);
    }

    void setSnapshotRate(long bytesPerSecond) {
        manager.setSnapshotRate(bytesPerSecond);
    }

    long snapshotRate() {
        return manager.snapshotRate();
    }

    @Override
    public void setPeers(Map<MemberId, List<URI>> members) {
        manager.setPeers(members);
    }

    void addPeer(MemberId id, List<URI> urls) {
        manager.addPeer(id, urls);
    }

    void addPeer(MemberId id, List<URI> urls, Dialect dialect) {
        manager.addPeer(id, urls, dialect);
    }

    void addRemote(MemberId id, List<URI> urls) {
        manager.addRemote(id, urls);
    }

    void updatePeer(MemberId id, List<URI> urls) {
        manager.updatePeer(id, urls);
    }

    void removePeer(MemberId id) {
        manager.removePeer(id);
    }

    Optional<Instant> activeSince(MemberId id) {
        return manager.activeSince(id);
    }

    int activePeers() {
        return manager.activePeers();
    }

    TransportStatus status() {
        return manager.status();
    }
}
