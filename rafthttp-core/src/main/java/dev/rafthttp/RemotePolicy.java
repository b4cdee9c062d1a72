package dev.rafthttp;

import java.net.URI;
import java.util.List;

/**
 * Decides whether an unknown member that names its own URLs in {@code X-PeerURLs} becomes a remote, so that this member
 * can respond to it. etcd always allows that. Here the user decides, because the URLs come from the network.
 */
@FunctionalInterface
public interface RemotePolicy {
    /** Allows no unknown member. */
    RemotePolicy DENY = (id, urls) -> false;

    /** Decides about one member. Must not block. An exception denies. */
    boolean allows(MemberId id, List<URI> urls);
}
