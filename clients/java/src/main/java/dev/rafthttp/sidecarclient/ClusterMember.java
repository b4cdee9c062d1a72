package dev.rafthttp.sidecarclient;

import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import java.net.URI;
import java.util.List;
import java.util.Optional;

/**
 * A cluster member, as the node describes it to its sidecar.
 *
 * @param urls the peer URLs, {@code http(s)://HOST:PORT}, which are tried in order. Ignored for the local member
 * @param isLearner whether the member does not count toward the quorum
 * @param dialect the member's dialect, or empty for the sidecar's {@code --peer-dialect}
 * @param name what the sidecar's tools show in place of the ID, or the empty string
 */
public record ClusterMember(MemberId id, List<URI> urls, boolean isLearner, Optional<Dialect> dialect, String name) {
    /** Creates a peer. The sidecar validates the URLs. */
    public ClusterMember {
        urls = List.copyOf(urls);
    }

    /** Returns a voting member with the default dialect. */
    public static ClusterMember voter(MemberId id, List<URI> urls) {
        return new ClusterMember(id, urls, false, Optional.empty(), "");
    }

    /** Returns a learner with the default dialect. */
    public static ClusterMember learner(MemberId id, List<URI> urls) {
        return new ClusterMember(id, urls, true, Optional.empty(), "");
    }

    /** Returns a copy with the given dialect. */
    public ClusterMember withDialect(Dialect peerDialect) {
        return new ClusterMember(id, urls, isLearner, Optional.of(peerDialect), name);
    }

    /** Returns a copy with the given display name. */
    public ClusterMember withName(String displayName) {
        return new ClusterMember(id, urls, isLearner, dialect, displayName);
    }
}
