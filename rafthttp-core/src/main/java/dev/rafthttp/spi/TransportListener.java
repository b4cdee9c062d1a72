package dev.rafthttp.spi;

import dev.rafthttp.MemberId;
import dev.rafthttp.TransportStatus;
import java.util.function.Supplier;

/**
 * Creates a {@link PeerListener} for each peer of a transport. Implementations must be thread-safe and fast. Their
 * exceptions are logged and otherwise ignored.
 */
@FunctionalInterface
public interface TransportListener {
    /** A listener that ignores all events. */
    TransportListener NONE = id -> PeerListener.NONE;

    /**
     * Called once when the transport starts, on the thread that starts it. Use it to observe what belongs to no peer,
     * such as the memory budget and the certificates.
     *
     * @param status returns the transport's current status. Thread-safe, and does not block
     * @return an action that runs once when the transport has closed, or has failed to start
     */
    default Runnable onStart(Supplier<TransportStatus> status) {
        return () -> {};
    }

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
