package dev.rafthttp.sidecarclient.internal;

import com.google.protobuf.CodedOutputStream;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collection;

/**
 * The frame format between a node and its sidecar: optional prefixes, a big-endian u64 length, and a message. Each
 * prefix starts with eight ASCII characters, which cannot be mistaken for a length.
 *
 * <pre>
 * "SEPARATE" u64 size               the MsgSnap has separate data; sidecar to node, before any other prefix
 * "ENVELOPE" u64 group, u64 member  the message belongs to a group
 * "OVERFLOW" u64 group, u64 member  standalone frame: the node dropped received messages; node to sidecar
 * </pre>
 */
public final class NodeFrames {
    /**
     * The size threshold for large messages. A MsgSnap above this size is uploaded in a separate request, so that it
     * does not delay heartbeats.
     */
    public static final int LARGE_BYTES = 512 << 10;

    static final long ENVELOPE = marker("ENVELOPE");
    static final long SEPARATE = marker("SEPARATE");
    static final long OVERFLOW = marker("OVERFLOW");

    private static final int HEADER_BYTES = 3 * Long.BYTES;

    private NodeFrames() {}

    private static long marker(String ascii) {
        return StandardCharsets.US_ASCII.encode(ascii).getLong();
    }

    static boolean isMarker(long value) {
        return value == ENVELOPE || value == SEPARATE || value == OVERFLOW;
    }

    /** Returns a frame that notifies a member that its messages for a group were dropped. */
    public static ByteBuffer overflow(long group, MemberId member) {
        return ByteBuffer.allocate(HEADER_BYTES)
                .putLong(OVERFLOW)
                .putLong(group)
                .putLong(member.value())
                .flip();
    }

    /**
     * Returns the frame prefix for a MsgSnap whose data is stored at the sidecar. {@code bytes} is the size of that
     * data.
     */
    public static ByteBuffer separateData(long bytes) {
        return ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(SEPARATE)
                .putLong(bytes)
                .flip();
    }

    /** Returns the frame header for an encoded message of the given length. */
    public static ByteBuffer header(long group, MemberId member, long length) {
        ByteBuffer header = ByteBuffer.allocate(overhead(group));
        putHeader(group, member.value(), length, header);
        return header.flip();
    }

    private static void putHeader(long group, long member, long length, ByteBuffer out) {
        if (group != Envelope.NO_GROUP) {
            out.putLong(ENVELOPE).putLong(group).putLong(member);
        }
        out.putLong(length);
    }

    /** Returns the size of a frame's header in bytes. */
    public static int overhead(long group) {
        return Long.BYTES + (group == Envelope.NO_GROUP ? 0 : HEADER_BYTES);
    }

    /** Returns the total size of a frame in bytes. */
    public static int size(Envelope envelope) {
        return overhead(envelope.group()) + envelope.message().getSerializedSize();
    }

    /** Encodes the messages as consecutive frames. */
    public static byte[] toBytes(Collection<Envelope> envelopes) {
        ByteBuffer frames = ByteBuffer.allocate(
                Math.toIntExact(envelopes.stream().mapToLong(NodeFrames::size).sum()));
        envelopes.forEach(envelope -> put(envelope.group(), envelope.peer().value(), envelope.message(), frames));
        return frames.array();
    }

    /** Appends a frame to a heap buffer, which must have enough space. Ungrouped messages have no envelope prefix. */
    static void put(long group, long member, Message message, ByteBuffer out) {
        int size = message.getSerializedSize();
        putHeader(group, member, size, out);
        try {
            message.writeTo(CodedOutputStream.newInstance(out.array(), out.arrayOffset() + out.position(), size));
        } catch (IOException e) {
            throw new IllegalStateException("encoded message exceeds its computed size of " + size + " bytes", e);
        }
        out.position(out.position() + size);
    }

    /**
     * Returns the recipient's member ID, or 0 if none is specified.
     *
     * @param member the envelope's member ID, or 0 to use the message's {@code to}. Ignored for ungrouped messages
     */
    public static long addressee(long group, long member, Message message) {
        return group == Envelope.NO_GROUP || member == 0 ? message.getTo() : member;
    }
}
