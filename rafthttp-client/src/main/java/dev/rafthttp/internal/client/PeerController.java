package dev.rafthttp.internal.client;

import dev.rafthttp.Dialect;
import dev.rafthttp.Direction;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.node.RaftNode;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerRegistry;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Implements what only the sidecar and the relay need from a {@link PeerManager}. Thread-safe. */
public final class PeerController implements PeerControl {
    private final PeerManager manager;
    private final PeerTable peers;

    PeerController(PeerManager manager, PeerTable peers) {
        this.manager = manager;
        this.peers = peers;
    }

    /** Visible for testing. */
    public PeerRegistry registry() {
        return peers;
    }

    @Override
    public void enqueue(Envelope envelope) {
        manager.enqueue(envelope);
    }

    @Override
    public void flush(Envelope envelope) {
        manager.flush(envelope);
    }

    @Override
    public CompletionStage<Void> sendSnapshot(
            Envelope snapshot, SnapshotSource data, boolean inline, Consumer<SnapshotProgress> onProgress) {
        return manager.sendSnapshot(snapshot, data, inline, onProgress);
    }

    @Override
    public CompletionStage<Void> sendWithBackpressure(Envelope envelope) {
        PeerConnections to = peers.get(envelope.peer());
        if (to != null) {
            return to.useForSending().sendWithBackpressure(envelope);
        }
        manager.droppedForUnknown(envelope);
        return RaftCallback.ACCEPTED;
    }

    @Override
    public void replaceNode(@Nullable RaftNode next) {
        peers.replaceNode(next);
    }

    @Override
    public BooleanSupplier watchQueue(Envelope envelope) {
        PeerConnections to = peers.get(envelope.peer());
        return to == null ? () -> false : to.useForSending().watchQueue(envelope);
    }

    @Override
    public int messageLimit(MemberId member) {
        PeerConnections to = peers.get(member);
        return to == null ? 0 : to.peer().streams().outboundLimit();
    }

    @Override
    public boolean isRemote(MemberId member) {
        return peers.find(member).filter(Peer::isRemote).isPresent();
    }

    @Override
    public void reportBacklogFull(Envelope received) {
        PeerConnections from = peers.get(received.peer());
        if (from != null) {
            from.peer().streams().backlogFull(received);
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
    public boolean dial(MemberId id, StreamType type) {
        PeerConnections connections = peers.get(id);
        if (connections == null || connections.peer().isRemote() || !peers.isRunning()) {
            return false;
        }
        connections.dialers().dial(type);
        return true;
    }

    @Override
    public void closeStream(MemberId id, StreamType type, Direction direction, Throwable cause) {
        PeerConnections connections = peers.get(id);
        if (connections == null) {
            return;
        }
        boolean dialedLocally = (connections.peer().dialect() == Dialect.PUSH) == (direction == Direction.OUTBOUND);
        if (dialedLocally) {
            connections.dialers().abandon(type, cause);
        } else {
            connections.peer().streams().closeStream(type, direction, cause);
        }
    }

    @Override
    public Optional<PeerUnreachableException> snapshotRefusal(MemberId id, long group) {
        return peers.find(id).flatMap(peer -> peer.health().snapshotRefusal(group));
    }

    @Override
    public void setPeers(Map<MemberId, List<URI>> members, Function<MemberId, Dialect> dialects) {
        peers.set(members, dialects);
    }

    @Override
    public void checkListener(List<URI> listen, List<URI> advertised) {
        manager.checkListener(listen, advertised);
    }
}
