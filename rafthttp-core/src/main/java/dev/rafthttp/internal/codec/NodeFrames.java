package dev.rafthttp.internal.codec;

import dev.rafthttp.Envelope;
import dev.rafthttp.raftpb.Message;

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

    /** Appends a frame. A message of no group has no header. */
    public static void encode(Envelope envelope, FrameBuffer out) {
        if (envelope.group() != Envelope.NO_GROUP) {
            out.putLong(MARKER);
            out.putLong(envelope.group());
            out.putLong(envelope.peer().value());
        }
        int size = envelope.message().getSerializedSize();
        out.putLong(size);
        out.putMessage(envelope.message(), size);
    }

    /** The same frames, in one array. */
    public static byte[] toBytes(Iterable<Envelope> envelopes) {
        FrameBuffer frames = new FrameBuffer();
        envelopes.forEach(envelope -> encode(envelope, frames));
        return frames.toBytes();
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
