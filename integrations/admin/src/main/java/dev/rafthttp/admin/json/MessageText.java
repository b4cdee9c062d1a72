package dev.rafthttp.admin.json;

import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;

/**
 * Formats a message as a single human-readable line with aligned columns. See {@link MessageJson} for the
 * machine-readable format.
 */
public final class MessageText {
    /** Has a fixed width, unlike {@link Instant#toString}. */
    private static final DateTimeFormatter TIME =
            new DateTimeFormatterBuilder().appendInstant(6).toFormatter();

    private MessageText() {}

    /** Returns a suffix such as {@code " in group 7"}, or an empty string if there is no group. */
    public static String ofGroup(long group) {
        return Documents.group(group).map(" in group "::concat).orElse("");
    }

    /** Formats a message after the time at which it was seen, in UTC with microseconds. */
    public static String line(Instant time, RoutedMessage routed) {
        return TIME.format(time) + "  " + line(routed, routed.message().getSerializedSize());
    }

    /**
     * Formats the sender, recipient, type, term, index, entry count, size and commit index. Member IDs are hexadecimal,
     * and a missing ID is shown as {@code -}. The index of a MsgSnap is that of its snapshot, and a negative response
     * is marked as {@code rejected}. For a group message, appends the group and replica IDs in decimal.
     *
     * @param bytes the encoded message size
     */
    public static String line(RoutedMessage routed, long bytes) {
        Message message = routed.message();
        long index = message.getType() == MessageType.MsgSnap
                ? message.getSnapshot().getMetadata().getIndex()
                : message.getIndex();
        String line = "%16s → %-16s  %-16s  term %s  index %s  entries %d  bytes %d  commit %s%s"
                .formatted(
                        id(routed.from()),
                        id(routed.to()),
                        LogText.type(message),
                        Long.toUnsignedString(message.getTerm()),
                        Long.toUnsignedString(index),
                        message.getEntriesCount(),
                        bytes,
                        Long.toUnsignedString(message.getCommit()),
                        message.getReject() ? "  rejected" : "");
        return routed.isInGroup()
                ? line + "  group " + Long.toUnsignedString(routed.group()) + "  replicas "
                        + Long.toUnsignedString(message.getFrom()) + " → " + Long.toUnsignedString(message.getTo())
                : line;
    }

    private static String id(long value) {
        return value == 0 ? "-" : Long.toHexString(value);
    }
}
