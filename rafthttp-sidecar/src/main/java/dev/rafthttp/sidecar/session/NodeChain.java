package dev.rafthttp.sidecar.session;

import dev.rafthttp.Direction;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.StreamType;
import dev.rafthttp.admin.extension.Interceptor;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.client.PeerManager;

/** The path of an intercepted message between the node and a peer. Subclasses pass the message on. */
abstract class NodeChain implements Interceptor.Chain {

    private final PeerManager peers;
    private final Direction direction;
    private final RoutedMessage routed;

    NodeChain(PeerManager peers, Direction direction, RoutedMessage routed) {
        this.peers = peers;
        this.direction = direction;
        this.routed = routed;
    }

    @Override
    public RoutedMessage message() {
        return routed;
    }

    @Override
    public Direction direction() {
        return direction;
    }

    @Override
    public Lane lane() {
        return routed.lane();
    }

    /** A sidecar counts only the transport's drops. The node is not told either, as if the network had lost it. */
    @Override
    public void dropped(String reason) {}

    @Override
    public void cutStream(Throwable cause) {
        MemberId peer = new MemberId(direction == Direction.OUTBOUND ? routed.to() : routed.from());
        peers.closeStream(peer, lane() == Lane.MSGAPP ? StreamType.MSGAPP : StreamType.MESSAGE, direction, cause);
    }
}
