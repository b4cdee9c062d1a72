package dev.rafthttp.internal.peer;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the process that sent a stream request or a post.
 *
 * @param host the remote address
 * @param port the remote port, which differs for each connection
 * @param urls the value of {@code X-PeerURLs}; may be empty
 * @param instance the value of {@code X-Rafthttp-Instance}; empty for etcd
 */
public record StreamOrigin(String host, int port, String urls, String instance) {

    /** Returns the {@code X-Rafthttp-Instance-Digest} value for an instance ID. */
    public static String digestOf(String instance) {
        try {
            return HexFormat.of()
                    .formatHex(MessageDigest.getInstance("SHA-256").digest(instance.getBytes(StandardCharsets.UTF_8)));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-256 is not available", e);
        }
    }

    /**
     * Returns whether both origins refer to the same process. Compares the instance IDs if this origin has one. If it
     * does not (as with etcd members), compares the hosts and the advertised URLs.
     */
    boolean isSameProcessAs(@Nullable StreamOrigin other) {
        return other != null
                && (instance.isEmpty()
                        ? host.equals(other.host) && urls.equals(other.urls)
                        : instance.equals(other.instance));
    }

    @Override
    public String toString() {
        return host + ":" + port + (urls.isEmpty() ? "" : " (" + urls + ")")
                + (instance.isEmpty() ? "" : " as instance " + instance);
    }
}
