package dev.rafthttp.conformance.member;

import dev.rafthttp.conformance.wire.Frames;
import dev.rafthttp.conformance.wire.Hash;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.stream.LongStream;

/**
 * The cluster ID and member IDs of a test run.
 *
 * @param member the ID of the implementation under test
 * @param peer the ID of the simulated peer
 * @param other the ID of a second simulated member, which is removed in the test cases for member removal
 * @param cluster the cluster ID
 */
public record Ids(long member, long peer, long other, long cluster) {
    /** The IDs that appear in the streams captured from etcd. In those streams, the peer is the sender. */
    static final Ids CAPTURED =
            new Ids(0x91bc3c398fb3c146L, 0x8e9e05c52164694dL, 0xfd422379fda50e48L, 0xcdf818194e3a8c32L);

    /** Derives the IDs from the member URLs in the same way as etcd does for a new cluster. */
    static Ids derived(String token, String memberUrl, String peerUrl, String otherUrl) {
        long member = first(Hash.sha1((memberUrl + token).getBytes(StandardCharsets.UTF_8)));
        long peer = first(Hash.sha1((peerUrl + token).getBytes(StandardCharsets.UTF_8)));
        long other = first(Hash.sha1((otherUrl + token).getBytes(StandardCharsets.UTF_8)));
        byte[] all = LongStream.of(member, peer, other)
                .boxed()
                .sorted(Long::compareUnsigned)
                .map(Frames::u64)
                .reduce(new byte[0], Frames::join);
        return new Ids(member, peer, other, first(Hash.sha1(all)));
    }

    private static long first(byte[] hash) {
        return ByteBuffer.wrap(hash).getLong();
    }
}
