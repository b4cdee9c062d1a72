package dev.rafthttp;

import java.net.URI;
import java.util.List;

/** Adds, changes and removes the peers of a {@link RaftTransport}. Any thread. */
public interface PeerMembership {

    /**
     * Adds a peer with the configured dialect, and begins to dial it. Does nothing if the peer has already been added.
     *
     * @param urls the peer's URLs, one or more, of the form {@code http://host:port} or {@code https://host:port}. They
     *     are tried in turn
     * @throws IllegalArgumentException if a URL has another form, if there is none, or if {@code id} is this member's
     *     own
     */
    void addPeer(MemberId id, List<URI> urls);

    /**
     * Adds a peer with a given dialect, and otherwise as {@link #addPeer(MemberId, List)}.
     *
     * @param dialect decides which of the two members dials the streams. If the members do not agree, all messages are
     *     posted
     */
    void addPeer(MemberId id, List<URI> urls, Dialect dialect);

    /**
     * Changes the URLs of a peer. Streams and snapshots to a URL that is no longer listed are closed, and so are incoming
     * streams whose certificate is not for the new URLs.
     *
     * @throws IllegalArgumentException if there is no such peer, or the URLs are not as in {@link #addPeer}
     */
    void updatePeer(MemberId id, List<URI> urls);

    /** Closes a peer's streams, in both directions, and forgets the peer. Does nothing if there is no such peer. */
    void removePeer(MemberId id);

    /** Removes every peer and remote. */
    void removeAllPeers();

    /**
     * Adds a member that is not a peer yet, but needs messages to catch up; etcd's {@code AddRemote}. It is reached
     * only by the pipeline. Does nothing if the member is already a peer or remote. A later {@link #addPeer} replaces
     * the remote.
     *
     * @throws IllegalArgumentException as {@link #addPeer}
     */
    void addRemote(MemberId id, List<URI> urls);
}
