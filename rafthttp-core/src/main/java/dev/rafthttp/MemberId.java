package dev.rafthttp;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import org.jspecify.annotations.Nullable;

/**
 * A Raft member ID: an unsigned 64-bit number. IDs are ordered as unsigned numbers.
 *
 * @param value the ID, interpreted as unsigned. Must not be 0, which Raft reserves for "no member"
 */
public record MemberId(long value) implements Comparable<MemberId> {

    public MemberId {
        if (value == 0) {
            throw new IllegalArgumentException("member ID must not be 0");
        }
    }

    /**
     * Parses an ID in etcd's format.
     *
     * @param hex 1 to 16 hexadecimal digits, such as {@code 8e9e05c52164694d}
     * @throws IllegalArgumentException if {@code hex} is malformed or zero
     */
    public static MemberId parse(String hex) {
        return new MemberId(HexId.parse("member ID", hex));
    }

    /**
     * Derives an ID from the string by which a Raft library names its servers. The sidecar and all its clients use the
     * same rule: a string in the format of {@link #toString} is that ID, and any other becomes the first eight bytes of
     * the SHA-256 of its UTF-8 encoding, big-endian. The string cannot be recovered from the result.
     *
     * @throws IllegalArgumentException if {@code serverId} is empty
     */
    public static MemberId fromServerId(String serverId) {
        if (serverId.isEmpty()) {
            throw new IllegalArgumentException("server ID must not be empty");
        }
        if (serverId.matches("[1-9a-f][0-9a-f]{0,15}")) {
            return parse(serverId);
        }
        try {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(serverId.getBytes(StandardCharsets.UTF_8));
            return new MemberId(ByteBuffer.wrap(hash).getLong());
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JVM has SHA-256", e);
        }
    }

    // equals() and hashCode() are written by hand, because they are called for every message and the generated record
    // methods are slow until C2 compiles them.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof MemberId id && id.value == value;
    }

    @Override
    public int hashCode() {
        return Long.hashCode(value);
    }

    @Override
    public int compareTo(MemberId other) {
        return Long.compareUnsigned(value, other.value);
    }

    /** Returns the ID in etcd's format: lowercase hexadecimal without padding. */
    @Override
    public String toString() {
        return Long.toHexString(value);
    }
}
