package dev.rafthttp.internal.client;

import dev.rafthttp.Dialect;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerUnreachableException;
import dev.rafthttp.internal.peer.PeerEnvironment;
import dev.rafthttp.spi.Direction;
import dev.rafthttp.spi.StreamType;
import dev.rafthttp.spi.relay.StreamControl;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Opens, fills and closes single streams of a manager's peers. Any thread; without state. */
final class PeerStreams implements StreamControl {
    private final PeerEnvironment environment;
    private final PeerManager peers;

    PeerStreams(PeerEnvironment environment, PeerManager peers) {
        this.environment = environment;
        this.peers = peers;
    }

    @Override
    public boolean enqueue(Envelope envelope) {
        return peers.enqueue(envelope);
    }

    @Override
    public void flush(Envelope envelope) {
        peers.flush(envelope);
    }

    @Override
    public CompletionStage<Void> sendWithBackpressure(Envelope envelope) {
        return peers.sendWithBackpressure(envelope);
    }

    @Override
    public void backlogFull(Envelope received) {
        PeerConnections from = peers.connections(received.peer());
        if (from != null) {
            from.peer().backlogFull(received);
        }
    }

    @Override
    public CompletionStage<Void> post(Envelope envelope, Runnable writing) {
        PeerConnections connections = peers.connections(envelope.peer());
        return connections == null
                ? CompletableFuture.failedStage(
                        new PeerUnreachableException("member " + envelope.peer() + " is not a peer"))
                : connections.post(envelope.message(), writing);
    }

    @Override
    public void dial(MemberId id, StreamType type) {
        PeerConnections connections = peers.connections(id);
        if (connections != null && !connections.peer().isRemote() && peers.isRunning()) {
            connections.dialers().dial(type);
        } else {
            environment
                    .coupler()
                    .forPeer(id)
                    .dialFailed(
                            type, new PeerUnreachableException("member " + id + " is not a peer that can be dialled"));
        }
    }

    @Override
    public void close(MemberId id, StreamType type, Direction direction, Throwable cause) {
        PeerConnections connections = peers.connections(id);
        if (connections == null) {
            return;
        }
        boolean isDialled = (connections.peer().dialect() == Dialect.PUSH) == (direction == Direction.OUTBOUND);
        if (isDialled) {
            connections.dialers().abandon(type, cause);
        } else {
            connections.peer().closeStream(type, direction, cause);
        }
    }

    @Override
    public String toString() {
        return "streams of " + peers;
    }
}
