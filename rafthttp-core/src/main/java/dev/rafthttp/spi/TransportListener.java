package dev.rafthttp.spi;

import dev.rafthttp.MemberId;

/**
 * Creates a {@link PeerListener} for each peer of a transport. Implementations must be thread-safe and fast. Their
 * exceptions are logged and otherwise ignored.
 */
@FunctionalInterface
public interface TransportListener {
    /** A listener that ignores all events. */
    TransportListener NONE = id -> PeerListener.NONE;

    /**
     * Returns the listener for a peer or remote. Called when the member is added. If the member turns out to be known
     * already, as when a remote becomes a peer, it keeps its listener and the new one is discarded. So register a
     * listener's state on {@link PeerEvent.Started}, not here.
     */
    PeerListener forPeer(MemberId id);

    /**
     * Returns the listener for a recipient that is not a peer. Called for every message that is addressed to such a
     * recipient. The message is then {@linkplain PeerEvent.Dropped dropped}.
     */
    default PeerListener forUnknown(MemberId id) {
        return forPeer(id);
    }
}
