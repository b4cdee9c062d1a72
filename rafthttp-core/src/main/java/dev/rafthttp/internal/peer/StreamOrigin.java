package dev.rafthttp.internal.peer;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/**
 * The process from which a request for a stream, or a post, comes.
 *
 * @param host its address
 * @param port the port of this connection, which differs for each connection
 * @param urls the URLs that it announces in {@code X-PeerURLs}; may be empty
 * @param instance its {@code X-Rafthttp-Instance}; empty if it names none, such as etcd
 */
public record StreamOrigin(String host, int port, String urls, String instance) {

    /** The value of {@code X-Rafthttp-Instance-Digest} for an instance. */
    public static String digestOf(String instance) {
        try {
            return HexFormat.of()
                    .formatHex(MessageDigest.getInstance("SHA-256").digest(instance.getBytes(StandardCharsets.UTF_8)));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JVM has SHA-256", e);
        }
    }

    /** Whether both may be the same process. */
    boolean maySameProcessAs(StreamOrigin other) {
        return bothSay(other) ? instance.equals(other.instance) : host.equals(other.host) && urls.equals(other.urls);
    }

    /** Whether both are certainly the same process. */
    boolean isSameProcessAs(StreamOrigin other) {
        return bothSay(other) && instance.equals(other.instance);
    }

    /**
     * Whether the other is another process, as far as anybody can know. A process that has named an instance names it in
     * each request.
     */
    boolean isOtherThan(StreamOrigin other) {
        return instance.isEmpty() ? !maySameProcessAs(other) : !instance.equals(other.instance);
    }

    private boolean bothSay(StreamOrigin other) {
        return !instance.isEmpty() && !other.instance.isEmpty();
    }

    @Override
    public String toString() {
        return host + ":" + port + (urls.isEmpty() ? "" : " (" + urls + ")")
                + (instance.isEmpty() ? "" : " as instance " + instance);
    }
}
