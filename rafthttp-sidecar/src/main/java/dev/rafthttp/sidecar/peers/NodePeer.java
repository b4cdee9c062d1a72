package dev.rafthttp.sidecar.peers;

import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import java.net.URI;
import java.util.List;

/**
 * A peer's configuration.
 *
 * @param urls the peer's URLs, which are tried in order; not empty
 * @param dialect the peer's dialect, which also determines which side dials the streams
 */
public record NodePeer(MemberId id, List<URI> urls, Dialect dialect) {
    public NodePeer {
        urls = List.copyOf(urls);
    }
}
