package dev.rafthttp;

import dev.rafthttp.internal.net.PeerUrls;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Collection;
import java.util.List;

/**
 * Derives the member and cluster IDs of a new cluster in the same way as etcd's {@code membership.NewMember} and {@code
 * genID}. The ID of a member that joins later cannot be derived, because etcd includes a timestamp in it.
 */
public final class ClusterIdentity {
    private ClusterIdentity() {}

    /**
     * Returns the ID of an initial member.
     *
     * @param peerUrls the member's advertised peer URLs in any order, each of the form {@code http(s)://host:port}
     * @param token etcd's {@code --initial-cluster-token}, which may be empty
     * @throws IllegalArgumentException if {@code peerUrls} is empty or contains an invalid URL
     */
    public static MemberId memberId(List<URI> peerUrls, String token) {
        MessageDigest sha1 = sha1();
        // WIRE: etcd hashes the sorted URLs without separators, followed by the token.
        PeerUrls.check(peerUrls).stream()
                .map(URI::toString)
                .sorted()
                .forEach(url -> sha1.update(url.getBytes(StandardCharsets.UTF_8)));
        sha1.update(token.getBytes(StandardCharsets.UTF_8));
        return new MemberId(firstEightBytes(sha1));
    }

    /**
     * Returns the ID of a cluster.
     *
     * @param members the initial members, in any order
     * @throws IllegalArgumentException if {@code members} is empty
     */
    public static ClusterId clusterId(Collection<MemberId> members) {
        if (members.isEmpty()) {
            throw new IllegalArgumentException("a cluster must have at least one member");
        }
        MessageDigest sha1 = sha1();
        ByteBuffer id = ByteBuffer.allocate(Long.BYTES);
        members.stream()
                .sorted()
                .forEach(
                        member -> sha1.update(id.clear().putLong(member.value()).array()));
        return new ClusterId(firstEightBytes(sha1));
    }

    private static long firstEightBytes(MessageDigest sha1) {
        return ByteBuffer.wrap(sha1.digest()).getLong();
    }

    private static MessageDigest sha1() {
        try {
            return MessageDigest.getInstance("SHA-1");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-1 is not available", e);
        }
    }
}
