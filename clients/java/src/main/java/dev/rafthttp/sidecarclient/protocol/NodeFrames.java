package dev.rafthttp.sidecarclient.protocol;

import com.google.protobuf.CodedOutputStream;
import dev.rafthttp.Envelope;
import dev.rafthttp.raftpb.Message;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collection;

/**
 * The frames between a node and its sidecar: those of the message stream, each of which may have a header before it:
 * {@code "ENVELOPE", u64 group, u64 member}. The connection is local, so the format is made to be easy, not short.
 */
public final class NodeFrames {
    /** "ENVELOPE" in ASCII. It stands where a length would, and is far above any. */
    static final long MARKER = 0x454E56454C4F5045L;

    private static final int HEADER_BYTES = 3 * Long.BYTES;

    private NodeFrames() {}

    /** The bytes of a frame, without those of its message. */
    public static int overhead(long group) {
        return Long.BYTES + (group == Envelope.NO_GROUP ? 0 : HEADER_BYTES);
    }

    /** The bytes of a frame. */
    public static int size(Envelope envelope) {
        return overhead(envelope.group()) + envelope.message().getSerializedSize();
    }

    /** The frames of some messages, in one array. */
    public static byte[] toBytes(Collection<Envelope> envelopes) {
        ByteBuffer frames = ByteBuffer.allocate(
                Math.toIntExact(envelopes.stream().mapToLong(NodeFrames::size).sum()));
        envelopes.forEach(envelope -> put(envelope.group(), envelope.peer().value(), envelope.message(), frames));
        return frames.array();
    }

    /** Appends a frame to a heap buffer that has room for it. A message of no group has no header. */
    static void put(long group, long member, Message message, ByteBuffer out) {
        if (group != Envelope.NO_GROUP) {
            out.putLong(MARKER).putLong(group).putLong(member);
        }
        int size = message.getSerializedSize();
        out.putLong(size);
        try {
            message.writeTo(CodedOutputStream.newInstance(out.array(), out.arrayOffset() + out.position(), size));
        } catch (IOException e) {
            throw new IllegalStateException("a message is larger than its serialized size of " + size + " bytes", e);
        }
        out.position(out.position() + size);
    }

    /**
     * The member that a node has addressed; 0 if there is none.
     *
     * @param member 0 for the message's {@code to}. Outside of a group it is not used
     */
    public static long addressee(long group, long member, Message message) {
        return group == Envelope.NO_GROUP || member == 0 ? message.getTo() : member;
    }
}
