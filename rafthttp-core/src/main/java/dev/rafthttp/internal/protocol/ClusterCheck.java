package dev.rafthttp.internal.protocol;

import dev.rafthttp.ClusterId;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.internal.util.LogText;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The first check of every stream, post and snapshot, in a member and in a relay: that its sender is of our cluster, and of a
 * compatible version; etcd's {@code checkClusterCompatibilityFromHeader}.
 *
 * @param cluster this member's
 * @param minimum the lowest version of a sender that is accepted
 * @param ours the version that this member announces
 */
public record ClusterCheck(ClusterId cluster, ServerVersion minimum, ServerVersion ours) {
    /**
     * Why a request is refused.
     *
     * @param why in words, for the log
     */
    public record Failure(Refusal refusal, String why) {}

    /**
     * Checks a request; empty if it passes.
     *
     * @param header gives a header by its name; null if there is none
     */
    public Optional<Failure> failureOf(Function<String, @Nullable String> header) {
        for (String name : List.of(Protocol.SERVER_VERSION, Protocol.MIN_CLUSTER_VERSION)) {
            String text = header.apply(name);
            if (text != null && !text.isEmpty() && !ServerVersion.isWellFormed(text)) {
                // WIRE: etcd panics here, and cuts the connection.
                return incompatible(name + " " + LogText.quoted(text) + " is not major.minor.patch");
            }
        }
        ServerVersion theirs = version(header.apply(Protocol.SERVER_VERSION));
        if (theirs.isBefore(minimum)) {
            return incompatible("its version " + theirs + " is below our minimum " + minimum);
        }
        ServerVersion theirMinimum = version(header.apply(Protocol.MIN_CLUSTER_VERSION));
        if (ours.isBefore(theirMinimum)) {
            return incompatible("our version " + ours + " is below its minimum " + theirMinimum);
        }
        return Refusal.isFromMember(cluster, header)
                ? Optional.empty()
                : Optional.of(new Failure(
                        Refusal.CLUSTER_ID_MISMATCH,
                        "its cluster is " + LogText.quoted(header.apply(Protocol.CLUSTER_ID)) + ", ours " + cluster));
    }

    private static Optional<Failure> incompatible(String why) {
        return Optional.of(new Failure(Refusal.INCOMPATIBLE_VERSION, why));
    }

    /**
     * The version in a header, which may be missing or empty.
     *
     * @throws IllegalArgumentException if it is malformed
     */
    public static ServerVersion version(@Nullable String header) {
        return header == null || header.isEmpty() ? ServerVersion.UNANNOUNCED : ServerVersion.parse(header);
    }
}
