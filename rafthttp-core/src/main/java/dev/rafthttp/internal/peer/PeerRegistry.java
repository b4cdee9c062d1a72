package dev.rafthttp.internal.peer;

import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.protocol.Incarnation;
import java.net.InetAddress;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The server's view of the current peers. Implemented by the client module's {@code PeerTable}. Thread-safe. */
public interface PeerRegistry {

    /** Finds a peer or remote that was added and has not been removed. */
    Optional<Peer> find(MemberId id);

    /** Returns all peers and remotes, in no particular order. */
    List<Peer> all();

    /**
     * Adds an unknown sender as a remote, if the remote policy and the limit on remotes allow it. Replaces a remote
     * whose dialect was guessed wrongly, and does nothing for any other known member.
     *
     * @param urls valid URLs that the sender advertises
     * @param isGuess whether the request was a post, which looks the same in both dialects
     * @return false if a remote with this ID was already added with different URLs and has not expired
     */
    boolean registerRemote(MemberId id, List<URI> urls, Dialect dialect, boolean isGuess);

    /**
     * Records the valid URLs that a peer advertises. If the remote policy allows these URLs, they are used as a
     * fallback in case the peer has moved.
     */
    default void recordAdvertisedUrls(Peer peer, List<URI> urls) {}

    /**
     * Records where a peer's accepted stream came from. If the remote policy allows that address, it is used as a
     * fallback in case the peer's host name is stale.
     *
     * @param address empty if it is unknown, as behind a proxy
     */
    default void recordSourceAddress(Peer peer, Optional<InetAddress> address, @Nullable Incarnation sender) {}

    /** Returns the URLs that this member advertises; possibly none. */
    List<URI> advertisedUrls();

    /** Returns whether the transport is started and not closed. */
    boolean isRunning();
}
