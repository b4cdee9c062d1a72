package dev.rafthttp;

/**
 * A cluster ID: an unsigned 64-bit number. Members with different cluster IDs reject each other.
 *
 * @param value the ID, interpreted as unsigned
 */
public record ClusterId(long value) {

    /**
     * Parses an ID in etcd's format.
     *
     * @param hex 1 to 16 hexadecimal digits
     * @throws IllegalArgumentException if {@code hex} is malformed
     */
    public static ClusterId parse(String hex) {
        return new ClusterId(HexId.parse("cluster ID", hex));
    }

    /** Returns the ID in etcd's format: lowercase hexadecimal without padding. */
    @Override
    public String toString() {
        return Long.toHexString(value);
    }
}
