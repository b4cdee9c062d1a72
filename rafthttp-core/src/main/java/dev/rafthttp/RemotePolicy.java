package dev.rafthttp;

import java.net.URI;
import java.util.List;

/**
 * Decides whether to accept an unknown sender as a remote, which is a member that can exchange messages without being a
 * peer. This lets the local member catch up if it missed the configuration change that added the current leader. See
 * etcd's {@code addRemoteFromRequest}.
 *
 * <p>The policy also decides whether a peer that appears to have moved may be dialed at its advertised URLs, or
 * at the source address of its streams.
 *
 * <p>The policy is consulted only for senders that pass the cluster ID, TLS and {@link RaftCallback#isIdRemoved}
 * checks.
 */
@FunctionalInterface
public interface RemotePolicy {
    /**
     * Accepts every sender that passes the cluster ID, TLS and removal checks, as etcd does. Unlike the default policy,
     * it also accepts members that were passed to {@code JettyRaftTransport.removePeer}.
     */
    RemotePolicy ALLOW_ALL = (id, urls) -> true;

    /** Rejects every unknown sender. */
    RemotePolicy DENY_ALL = (id, urls) -> false;

    /**
     * Returns whether to accept a sender. Called on any thread, and must not block. An exception rejects the sender.
     *
     * @param urls the URLs that the sender advertises in {@code X-PeerURLs}, or a peer's URLs with its source address
     *     in place of the host name
     */
    boolean allows(MemberId id, List<URI> urls);
}
