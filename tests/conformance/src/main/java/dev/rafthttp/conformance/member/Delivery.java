package dev.rafthttp.conformance.member;

import dev.rafthttp.conformance.wire.RaftMessage;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.util.Optional;

/**
 * A message that the implementation delivered to Raft.
 *
 * @param mark the unique number that the suite embedded in the message, or 0 if there is none
 * @param value the text form of the message, or empty if the message content is not observable
 */
public record Delivery(long mark, String value) {
    /** The start of the range of numbers that identify test messages. It is larger than any real log index. */
    static final long FIRST_MARK = 1L << 40;

    /** Creates an instance from an encoded message. */
    public static Delivery message(byte[] message) {
        long mark = markOf(message, MessageType.MsgHeartbeat, MessageType.MsgApp);
        return new Delivery(mark, message.length == 0 ? "a link heartbeat" : RaftMessage.describe(message));
    }

    /**
     * Determines which test message was delivered by inspecting Raft's response. Returns empty if the response does not
     * belong to a test message.
     */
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
        return value.isEmpty() ? "test message " + mark : value;
    }
}
