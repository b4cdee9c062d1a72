package dev.rafthttp;

import java.time.Instant;
import java.util.Optional;

/** Tells the state of a {@link RaftTransport}: which peers are active, and all counts. Any thread. */
public interface TransportMonitor {

    /** The time since which a peer has been active; empty if the peer is not active, or is unknown. */
    Optional<Instant> activeSince(MemberId id);

    /** How many peers are active now. */
    int activePeers();

    /** The status of the transport and of all its peers. */
    TransportStatus status();
}
