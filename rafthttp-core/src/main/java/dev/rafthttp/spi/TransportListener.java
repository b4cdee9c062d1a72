package dev.rafthttp.spi;

import dev.rafthttp.MemberId;

/**
 * Follows what a transport does, for metrics or events. Implementations must be thread-safe and fast. If
 * one throws an exception, the exception is logged, and has no other effect.
 *
 * @see PeerListener
 */
@FunctionalInterface
public interface TransportListener {
    /** Ignores everything. */
    TransportListener NONE = id -> PeerListener.NONE;

    /**
     * The listener for one peer. The transport calls this once when the peer is added, so that no message has to look
     * them up. IDs come from the configuration, never from a request.
     */
    PeerListener forPeer(MemberId id);

    /**
     * The listener for a member that is not a peer, to which Raft sends a message. The transport calls this for every
     * such message, which is then {@linkplain PeerListener#dropped dropped}.
     */
    default PeerListener forUnknown(MemberId id) {
        return forPeer(id);
    }
}
