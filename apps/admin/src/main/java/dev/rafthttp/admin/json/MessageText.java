package dev.rafthttp.admin.json;

import dev.rafthttp.raftpb.Message;
import java.util.List;

/** Writes a message as one line of text in columns, for people. For programs there is {@link MessageJson}. */
public final class MessageText {
    private MessageText() {}

    /** A blank and {@code of group 7}; empty for no group. */
    public static String ofGroup(long group) {
        return Documents.group(group).map(" of group "::concat).orElse("");
    }

    /**
     * A line with from, to, type, term, index, entries, bytes and commit. IDs are in hexadecimal, and {@code -} means
     * none.
     *
     * @param bytes the size of the message on the wire
     */
    public static String line(Message message, long bytes) {
        return line(RoutedMessage.of(message), bytes);
    }

    /** The same line, with members as from and to. In a group it goes on with the group and the replicas, which are decimal. */
    public static String line(RoutedMessage routed, long bytes) {
        Message message = routed.message();
        String line = "%16s → %-16s  %-16s  term %s  index %s  entries %d  bytes %d  commit %s"
                .formatted(
                        id(routed.from()),
                        id(routed.to()),
                        type(message),
                        Long.toUnsignedString(message.getTerm()),
                        Long.toUnsignedString(message.getIndex()),
                        message.getEntriesCount(),
                        bytes,
                        Long.toUnsignedString(message.getCommit()));
        return routed.isInGroup()
                ? line + "  group " + Long.toUnsignedString(routed.group()) + "  replicas "
                        + Long.toUnsignedString(message.getFrom()) + " → " + Long.toUnsignedString(message.getTo())
                : line;
    }

    /** The name of a message's type, or the number of an unknown type, which proto2 keeps among the unknown fields. */
    public static String type(Message message) {
        List<Long> unknown =
                message.getUnknownFields().getField(Message.TYPE_FIELD_NUMBER).getVarintList();
        return unknown.isEmpty()
                ? message.getType().name()
                : "type " + Long.toUnsignedString(unknown.get(unknown.size() - 1));
    }

    private static String id(long value) {
        return value == 0 ? "-" : Long.toHexString(value);
    }
}
