package dev.rafthttp;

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
