package dev.rafthttp.internal.client;

import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerUnreachableException;
import dev.rafthttp.internal.peer.PeerEnvironment;
import dev.rafthttp.internal.util.Handover;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.spi.StreamType;
import dev.rafthttp.spi.relay.StreamControl;
import dev.rafthttp.spi.relay.StreamCoupler.Direction;
import java.util.Optional;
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
    public boolean offer(Message message) {
        return peers.offer(message);
    }

    @Override
    public CompletionStage<Void> sendWithBackpressure(Message message) {
        return peers.sendWithBackpressure(message);
    }

    @Override
    public void dial(MemberId id, StreamType type) {
        PeerConnections connections = peers.connections(id);
        Optional<StreamDialer> dialer = connections == null ? Optional.empty() : connections.dialer(type);
        if (dialer.isEmpty() || !peers.isRunning()) {
            environment
                    .coupler()
                    .refused(
                            id,
                            type,
                            new PeerUnreachableException("member " + id + " is not a peer that can be dialled"));
            return;
        }
        try {
            Handover.give(dialer.get()::dial, environment.executor());
        } catch (RuntimeException | Error e) {
            // The coupler dials again only when it has been told the outcome.
            environment
                    .coupler()
                    .refused(id, type, new PeerUnreachableException("peer " + id + " was not dialled: " + e, e));
        }
    }

    @Override
    public void close(MemberId id, StreamType type, Direction direction, Throwable cause) {
        PeerConnections connections = peers.connections(id);
        if (connections == null) {
            return;
        }
        boolean isDialled = (connections.peer().dialect() == Dialect.PUSH) == (direction == Direction.OUTBOUND);
        Optional<DialledStream> dialled =
                isDialled ? connections.dialer(type).flatMap(dialer -> dialer.abandon(cause)) : Optional.empty();
        connections.peer().closeStream(type, direction, cause);
        dialled.ifPresent(stream -> stream.close(cause));
    }

    @Override
    public String toString() {
        return "streams of " + peers;
    }
}
