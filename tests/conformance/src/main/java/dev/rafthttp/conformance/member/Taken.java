package dev.rafthttp.conformance.member;

import dev.rafthttp.conformance.wire.MessageType;
import dev.rafthttp.conformance.wire.RaftMessage;
import dev.rafthttp.conformance.wire.Value;
import java.nio.ByteBuffer;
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
        long type = RaftMessage.typeOf(message);
        long mark = type == MessageType.MsgHeartbeat.ordinal()
                ? ofContext(message)
                : type == MessageType.MsgApp.ordinal() ? ofIndex(message) : 0;
        return new Taken(mark, message.length == 0 ? "a link heartbeat" : Value.of(message));
    }

    /** From Raft's response to a message with a mark, which repeats the mark; empty if this is another message. */
    static Optional<Taken> ofResponse(byte[] message) {
        long type = RaftMessage.typeOf(message);
        long mark = type == MessageType.MsgHeartbeatResp.ordinal()
                ? ofContext(message)
                : type == MessageType.MsgAppResp.ordinal() ? ofIndex(message) : 0;
        return mark == 0 ? Optional.empty() : Optional.of(new Taken(mark, ""));
    }

    private static long ofContext(byte[] message) {
        byte[] context = RaftMessage.contextOf(message);
        return context.length == Long.BYTES
                ? atLeastFirst(ByteBuffer.wrap(context).getLong())
                : 0;
    }

    private static long ofIndex(byte[] message) {
        return atLeastFirst(RaftMessage.indexOf(message));
    }

    private static long atLeastFirst(long number) {
        return number >= FIRST_MARK && number < 2 * FIRST_MARK ? number : 0;
    }

    @Override
    public String toString() {
        return value.isEmpty() ? "the message with mark " + mark : value;
    }
}
