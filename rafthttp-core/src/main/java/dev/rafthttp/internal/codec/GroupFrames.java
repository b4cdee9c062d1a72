package dev.rafthttp.internal.codec;

import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;

/**
 * Frame types that the {@code groups} extension adds to both stream formats. See "Groups" in
 * docs/reference/protocol.md. Both ends keep a table of slots, each holding the state of one group. The writer assigns
 * the slots. Integers are varints.
 *
 * <table>
 * <caption>Frames</caption>
 * <tr><td>bind</td><td>{@code 10}, slot, group: assigns the slot to the group and resets its state</td></tr>
 * <tr><td>select</td><td>{@code 11}, slot, then an ordinary frame with a message of the slot's group</td></tr>
 * <tr><td>keep</td><td>{@code 12}: like select, and caches the heartbeat or response in the slot</td></tr>
 * <tr><td>repeat</td><td>{@code 13}, slot count, then ascending runs of slots whose cached message repeats</td></tr>
 * </table>
 */
public final class GroupFrames {
    /** Maximum size of a slot table. */
    public static final int MAX_SLOTS = 1 << 16;

    // These frame types cannot be confused with ordinary frames in either stream format. An ordinary frame that started
    // with one of these bytes would exceed every size limit.
    static final int BIND = 0x10;
    static final int SELECT = 0x11;
    static final int KEEP = 0x12;
    static final int REPEAT = 0x13;

    /** Maximum size of a cached heartbeat, in bytes. */
    static final int MAX_KEPT_BYTES = 128;

    private GroupFrames() {}

    /** Returns whether the type is MsgHeartbeat or MsgHeartbeatResp. */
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
