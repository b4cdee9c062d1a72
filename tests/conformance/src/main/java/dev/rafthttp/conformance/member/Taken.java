package dev.rafthttp.conformance.member;

import dev.rafthttp.conformance.wire.RaftMessage;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.util.Optional;

/**
 * A message that the implementation's Raft has taken.
 *
 * @param mark the number by which the suite finds its message again; 0 if it has none
 * @param value of the message; empty where only marks can be seen
 */
public record Taken(long mark, String value) {
    /** Marks begin here, so that no index of the log looks like a mark. */
    static final long FIRST_MARK = 1L << 40;

    /** From a whole message. */
    public static Taken message(byte[] message) {
        long mark = markOf(message, MessageType.MsgHeartbeat, MessageType.MsgApp);
        return new Taken(mark, message.length == 0 ? "a link heartbeat" : RaftMessage.describe(message));
    }

    /** From Raft's response to a message with a mark, which repeats the mark; empty if this is another message. */
    static Optional<Taken> ofResponse(byte[] message) {
        long mark = markOf(message, MessageType.MsgHeartbeatResp, MessageType.MsgAppResp);
        return mark == 0 ? Optional.empty() : Optional.of(new Taken(mark, ""));
    }

    private static long markOf(byte[] encoded, MessageType inContext, MessageType inIndex) {
        Message message = RaftMessage.parse(encoded);
        long mark = 0;
        if (message.getType() == inContext && message.getContext().size() == Long.BYTES) {
            mark = message.getContext().asReadOnlyByteBuffer().getLong();
        } else if (message.getType() == inIndex) {
            mark = message.getIndex();
        }
        return mark >= FIRST_MARK && mark < 2 * FIRST_MARK ? mark : 0;
    }

    @Override
    public String toString() {
        return value.isEmpty() ? "the message with mark " + mark : value;
    }
}
