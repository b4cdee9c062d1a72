package dev.rafthttp.internal.protocol;

import java.util.Objects;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Identifies one Raft node in one process. See "Incarnations" in docs/reference/protocol.md.
 *
 * @param process an ID that is new for each transport
 * @param node the number of Raft nodes that have detached from that transport
 */
public record Incarnation(String process, long node) {
    private static final Pattern SYNTAX = Pattern.compile("([A-Za-z0-9-]{1,64})(?:\\.([1-9]\\d{0,17}))?");

    /**
     * Returns the incarnation that sent a request or response, or null if it states no valid one, as with etcd.
     *
     * @param header returns the value of a header, or null
     */
    public static @Nullable Incarnation of(Function<String, @Nullable String> header) {
        Matcher parts = SYNTAX.matcher(Objects.requireNonNullElse(header.apply(Protocol.INCARNATION), ""));
        return parts.matches()
                ? new Incarnation(parts.group(1), parts.group(2) == null ? 0 : Long.parseLong(parts.group(2)))
                : null;
    }

    public boolean isSameProcessAs(@Nullable Incarnation other) {
        return other != null && process.equals(other.process);
    }

    /** Returns whether {@code other} is a later node of the same process. */
    public boolean precedes(@Nullable Incarnation other) {
        return other != null && isSameProcessAs(other) && node < other.node;
    }

    /** Returns the header value. */
    @Override
    public String toString() {
        return node == 0 ? process : process + "." + node;
    }
}
