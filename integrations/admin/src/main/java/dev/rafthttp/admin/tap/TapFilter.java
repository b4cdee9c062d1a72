package dev.rafthttp.admin.tap;

import dev.rafthttp.admin.http.PathId;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.raftpb.MessageType;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import org.eclipse.jetty.util.Fields;
import org.jspecify.annotations.Nullable;

/**
 * Selects the messages for a tap reader.
 *
 * @param from the sender, or empty to match any
 * @param to the receiver, or empty to match any
 * @param group the group, 0 for ungrouped messages, or empty to match any
 * @param type the message type, or null to match any
 */
record TapFilter(
        OptionalLong from,
        OptionalLong to,
        OptionalLong group,
        @Nullable MessageType type) {
    private static final Set<String> NAMES = Set.of("from", "to", "group", "type");

    /**
     * Parses the query parameters.
     *
     * @throws IllegalArgumentException if a parameter is unknown or invalid
     */
    static TapFilter of(Fields query) {
        Set<String> unknown = new TreeSet<>(query.getNames());
        unknown.removeAll(NAMES);
        if (!unknown.isEmpty()) {
            throw new IllegalArgumentException(
                    "unknown query parameter " + String.join(", ", unknown) + "; supported: from, to, group, type");
        }
        return new TapFilter(
                id(query.getValue("from")),
                id(query.getValue("to")),
                group(query.getValue("group")),
                type(query.getValue("type")));
    }

    private static OptionalLong id(@Nullable String hex) {
        return hex == null
                ? OptionalLong.empty()
                : OptionalLong.of(PathId.parse(hex).value());
    }

    private static OptionalLong group(@Nullable String decimal) {
        return decimal == null ? OptionalLong.empty() : OptionalLong.of(RoutedMessage.parseGroup(decimal));
    }

    private static @Nullable MessageType type(@Nullable String name) {
        if (name == null) {
            return null;
        }
        try {
            return MessageType.valueOf(name);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "unknown message type " + name + "; use a raftpb type such as MsgApp", e);
        }
    }

    boolean matches(RoutedMessage routed) {
        return (from.isEmpty() || from.getAsLong() == routed.from())
                && (to.isEmpty() || to.getAsLong() == routed.to())
                && (group.isEmpty() || group.getAsLong() == routed.group())
                && (type == null || type.name().equals(LogText.type(routed.message())));
    }
}
