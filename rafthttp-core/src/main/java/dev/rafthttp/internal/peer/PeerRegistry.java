package dev.rafthttp.internal.peer;

import dev.rafthttp.Dialect;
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
     * Makes an unknown sender a remote, if the policy and the limit allow it. Does nothing for a known member.
     *
     * @param urls valid URLs that the sender advertises
     * @return false if another sender has introduced itself under this ID with other URLs, and has not expired
     */
    boolean introduced(MemberId id, List<URI> urls, Dialect dialect);

    /** Returns how often this member has stopped receiving because its Raft node detached. */
    int receiveEpoch();

    /** Records the valid URLs that a peer advertises, as a fallback if it has moved and the remote policy allows them. */
    default void advertised(Peer peer, List<URI> urls) {}

    /** Returns the URLs that this member advertises; possibly none. */
    List<URI> advertisedUrls();

    /** Whether the transport has been started and not closed, so that streams may be accepted. */
    boolean isRunning();

    /** What distinguishes this process from another one with the same member ID. */
    UUID instance();
}
