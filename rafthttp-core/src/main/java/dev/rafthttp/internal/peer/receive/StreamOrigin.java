package dev.rafthttp.internal.peer.receive;

import dev.rafthttp.internal.protocol.Incarnation;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the process that sent a stream request or a post.
 *
 * @param host the remote address
 * @param port the remote port, which differs for each connection
 * @param urls the value of {@code X-PeerURLs}; may be empty
 * @param incarnation the sender's incarnation; null for etcd
 */
public record StreamOrigin(
        String host, int port, String urls, @Nullable Incarnation incarnation) {

    /**
     * Returns whether both origins refer to the same process. Compares the incarnations if this origin has one. If it
     * does not (as with etcd members), compares the hosts and the advertised URLs.
     */
    boolean isSameProcessAs(@Nullable StreamOrigin other) {
        return other != null
                && (incarnation == null
                        ? host.equals(other.host) && urls.equals(other.urls)
                        : incarnation.isSameProcessAs(other.incarnation));
    }

    @Override
    public String toString() {
        return host + ":" + port + (urls.isEmpty() ? "" : " (" + urls + ")")
                + (incarnation == null ? "" : " as incarnation " + incarnation);
    }
}
