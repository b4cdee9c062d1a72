package dev.rafthttp.internal.codec;

import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;

/**
 * What the extension {@code groups} adds to both kinds of streams; "Groups" in docs/reference/protocol.md. Both ends keep a table of
 * slots, each with the state of one group. The writer decides which group has which. Integers are varints.
 *
 * <table>
 * <caption>Frames</caption>
 * <tr><td>bind</td><td>{@code 10}, slot, group: the slot is this group's from now on, with a new state</td></tr>
 * <tr><td>select</td><td>{@code 11}, slot, then an ordinary frame with a message of the slot's group</td></tr>
 * <tr><td>keep</td><td>{@code 12}: as select, for a heartbeat or response that the slot remembers</td></tr>
 * <tr><td>repeat</td><td>{@code 13}, number of slots, then ascending runs of slots whose remembered message comes again</td></tr>
 * </table>
 */
public final class GroupFrames {
    /** The most slots that a table may have. */
    public static final int MAX_SLOTS = 1 << 16;

    // No ordinary frame of either stream begins with one of these bytes, unless it is larger than any limit.
    static final int BIND = 0x10;
    static final int SELECT = 0x11;
    static final int KEEP = 0x12;
    static final int REPEAT = 0x13;

    /** The largest message that a slot remembers. */
    static final int MAX_KEPT_BYTES = 128;

    private GroupFrames() {}

    /** Whether a type is that of a heartbeat or its response. */
    public static boolean isHeartbeat(MessageType type) {
        return type == MessageType.MsgHeartbeat || type == MessageType.MsgHeartbeatResp;
    }

    static boolean mayBeKept(Message message) {
        return isHeartbeat(message.getType())
                && message.getSerializedSize() <= MAX_KEPT_BYTES
                && message.getEntriesCount() == 0
                && MsgAppV2Encoder.hasNoParts(message);
    }
}
