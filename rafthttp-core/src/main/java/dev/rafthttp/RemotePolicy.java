package dev.rafthttp;

import java.net.URI;
import java.util.List;

/**
 * Decides whether an unknown sender becomes a remote: a member that is not a peer, but can exchange messages. This is how
 * a member catches up after it has missed the addition of the current leader.
 *
 * <p>The policy also decides whether a peer that seems to have moved may be dialed at the URLs that it advertises.
 *
 * <p>The policy is asked only about senders that pass the checks for peers: the cluster ID, the TLS settings and {@link
 * RaftCallback#isIdRemoved}. Source: etcd's {@code addRemoteFromRequest}.
 */
@FunctionalInterface
public interface RemotePolicy {
    /** Accepts every sender that passes the checks, as etcd does. */
    RemotePolicy ALLOW_ALL = (id, urls) -> true;

    /** Rejects every unknown sender. */
    RemotePolicy DENY_ALL = (id, urls) -> false;

    /**
     * Decides about one sender. Called on any thread, and must not block. An exception rejects the sender.
     *
     * @param urls the URLs that the sender advertises in {@code X-PeerURLs}
     */
    boolean allows(MemberId id, List<URI> urls);
}
