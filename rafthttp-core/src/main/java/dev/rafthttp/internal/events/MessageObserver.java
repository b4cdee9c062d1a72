package dev.rafthttp.internal.events;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.TransportListener;

/**
 * A listener that also sees each message. A transport has at most one. It is called on the message path, so its methods
 * must be thread-safe, and must neither block nor throw.
 */
public interface MessageObserver extends TransportListener {
    /** Called for a message to a known member, before it is queued. It may still be dropped. */
    void sent(Envelope envelope);

    /** Called for a valid message, before it is passed to the node. */
    void received(Envelope envelope);

    @Override
    default PeerListener forPeer(MemberId id) {
        return PeerListener.NONE;
    }
}
