package dev.rafthttp.internal.peer;

import dev.rafthttp.MemberId;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The present peers, for the server, which receives from them. The client module's peer manager implements this. Any
 * thread.
 */
public interface PeerRegistry {

    /** Finds a peer or remote that was added and has not been removed. */
    Optional<Peer> find(MemberId id);

    /** All peers and remotes, in no order. */
    List<Peer> all();

    /**
     * An unknown member has sent a request that names its own URLs, which are valid. Makes the member a remote, if the
     * configured policy and limit allow it.
     */
    void introduced(MemberId id, List<URI> urls);

    /** Whether the transport has been started and not closed, so that streams may be accepted. */
    boolean isRunning();

    /** What distinguishes this process from another one with the same member ID. */
    UUID instance();
}
