package dev.rafthttp.spi;

import dev.rafthttp.MemberId;

/**
 * The user's metrics, to which the transport reports what it counts. Implementations must be thread-safe and fast. If
 * one throws an exception, the exception is logged, and has no other effect.
 *
 * @see PeerListener
 */
@FunctionalInterface
public interface TransportListener {
    /** Counts nothing. */
    TransportListener NONE = id -> PeerListener.NONE;

    /**
     * The counters of one peer. The transport calls this once when the peer is added, so that no message has to look
     * them up. IDs come from the configuration, never from a request.
     */
    PeerListener forPeer(MemberId id);

    /**
     * An {@link Error} of the JVM, such as a lack of memory, ended an exchange: a stream or a post in either direction, or
     * another request of a peer or an unauthenticated client. It has been answered, or its connection closed, and the error logged.
     */
    default void exchangeFailed() {}

    /**
     * The counters of a member that is not a peer, to which Raft sends a message. The transport calls this for every
     * such message, which is then {@linkplain PeerListener#dropped dropped}.
     */
    default PeerListener forUnknown(MemberId id) {
        return forPeer(id);
    }

    /** Metrics that report everything to these metrics first, and then to others. */
    default TransportListener and(TransportListener others) {
        return new BothMetrics(this, others);
    }
}
