package dev.rafthttp.kvstore.kv;

import com.google.protobuf.ByteString;
import dev.rafthttp.MemberId;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A point-in-time copy of one member's map.
 *
 * @param member the member ID
 * @param appliedIndex the log index of the last applied command
 * @param entries the key-value pairs
 */
public record Replica(MemberId member, long appliedIndex, NavigableMap<String, ByteString> entries) {

    /** Returns the SHA-256 digest of the length-prefixed keys and values, in key order. */
    public String digest() {
        MessageDigest sha256;
        try {
            sha256 = MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException impossible) {
            throw new AssertionError("SHA-256 is not available", impossible);
        }
        entries.forEach((key, value) -> {
            update(sha256, ByteString.copyFromUtf8(key));
            update(sha256, value);
        });
        return HexFormat.of().formatHex(sha256.digest());
    }

    /** Describes how each replica differs from the first. Returns an empty list if all are equal. */
    public static List<String> differences(List<Replica> replicas) {
        List<String> differences = new ArrayList<>();
        Replica first = replicas.get(0);
        for (Replica other : replicas.subList(1, replicas.size())) {
            if (other.appliedIndex() != first.appliedIndex()) {
                differences.add("member " + other.member() + " is at index " + other.appliedIndex() + ", but member "
                        + first.member() + " is at index " + first.appliedIndex());
            }
            if (!other.entries().equals(first.entries())) {
                addKeyDifferences(differences, first, other);
            } else if (!other.digest().equals(first.digest())) {
                differences.add("members " + first.member() + " and " + other.member()
                        + " have the same data but different digests: " + first.digest() + " and " + other.digest());
            }
        }
        return differences;
    }

    private static void addKeyDifferences(List<String> differences, Replica first, Replica other) {
        Set<String> keys = new TreeSet<>(first.entries().keySet());
        keys.addAll(other.entries().keySet());
        keys.removeIf(
                key -> Objects.equals(first.entries().get(key), other.entries().get(key)));
        for (String key : keys) {
            differences.add("replicas differ for key " + key + ": " + describeValue(first, key) + " at member "
                    + first.member() + ", " + describeValue(other, key) + " at member " + other.member());
        }
    }

    private static String describeValue(Replica replica, String key) {
        @Nullable ByteString value = replica.entries().get(key);
        return value == null ? "absent" : "\"" + value.toStringUtf8() + "\"";
    }

    private static void update(MessageDigest digest, ByteString bytes) {
        digest.update(ByteBuffer.allocate(Integer.BYTES).putInt(0, bytes.size()));
        digest.update(bytes.asReadOnlyByteBuffer());
    }
}
