package dev.rafthttp.internal.codec;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import java.nio.ByteBuffer;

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
        int size = 0;
        for (Envelope envelope : envelopes) {
            encode(envelope, frames);
            size = Math.addExact(size, size(envelope));
        }
        ByteBuffer all = ByteBuffer.allocate(size);
        for (ByteBuffer piece = frames.next(); piece != null; piece = frames.next()) {
            all.put(piece);
        }
        return all.array();
    }

    /**
     * The envelope that a node has given by numbers.
     *
     * @param member 0 for the message's {@code to}
     * @throws IllegalArgumentException if they name no member, or two. The text follows "is"
     */
    public static Envelope envelope(long group, long member, Message message) {
        long peer = member == 0 ? message.getTo() : member;
        if (peer == 0) {
            throw new IllegalArgumentException("addressed to nobody: expected a member, or a to that is a member's ID");
        }
        if (group == Envelope.NO_GROUP && peer != message.getTo()) {
            throw new IllegalArgumentException("of no group, and has member " + Long.toUnsignedString(member)
                    + " but to " + Long.toUnsignedString(message.getTo())
                    + ": expected a group from 1, or the same ID in both");
        }
        return new Envelope(new MemberId(peer), group, message);
    }
}
