package dev.rafthttp.conformance.member;

import dev.rafthttp.conformance.wire.RaftMessage;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.util.Optional;

/**
 * A message that the implementation delivered to Raft.
 *
 * @param mark the number that identifies the message to the suite, or 0 if the message is unmarked
 * @param value the text form of the message, or empty if only marks are observable
 */
public record Delivery(long mark, String value) {
    /** Large enough that no real log index is mistaken for a mark. */
    static final long FIRST_MARK = 1L << 40;

    /** Creates an instance from an encoded message. */
    public static Delivery message(byte[] message) {
        long mark = markOf(message, MessageType.MsgHeartbeat, MessageType.MsgApp);
        return new Delivery(mark, message.length == 0 ? "a link heartbeat" : RaftMessage.describe(message));
    }

    /** Extracts the mark that Raft echoes in a response. Returns empty if the message contains no mark. */
    static Optional<Delivery> ofResponse(byte[] message) {
        long mark = markOf(message, MessageType.MsgHeartbeatResp, MessageType.MsgAppResp);
        return mark == 0 ? Optional.empty() : Optional.of(new Delivery(mark, ""));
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
