package dev.rafthttp.sidecar.session;

import static com.google.protobuf.CodedOutputStream.computeUInt32SizeNoTag;
import static com.google.protobuf.CodedOutputStream.computeUInt64Size;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import dev.rafthttp.Envelope;
import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.session.End;
import dev.rafthttp.session.RaftMessage;
import dev.rafthttp.session.ToNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;

/** Appends length-delimited {@link ToNode} frames to a buffer. */
final class ToNodeEncoder {
    /** Enough room for the header of a chunk frame, or for an End frame. */
    static final int MARGIN_BYTES = 16;

    private static final ToNode END =
            ToNode.newBuilder().setEnd(End.getDefaultInstance()).build();
    private static final int MESSAGE_TAG = ToNode.MESSAGE_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
    private static final int CHUNK_TAG = ToNode.CHUNK_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
    private static final int MEMBER_TAG = RaftMessage.MEMBER_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_VARINT;
    private static final int GROUP_TAG = RaftMessage.GROUP_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_VARINT;
    private static final int RAFTPB_TAG = RaftMessage.RAFTPB_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

    private ToNodeEncoder() {}

    static void put(FrameBuffer out, ToNode frame) {
        out.putVarint(frame.getSerializedSize());
        out.putMessage(frame, frame.getSerializedSize());
    }

    /** Appends a message frame. Unlike the generated code, this method does not copy large entries. */
    static void put(FrameBuffer out, Envelope envelope) {
        long member = envelope.peer().value();
        int raftpbBytes = envelope.message().getSerializedSize();
        int messageBytes = computeUInt64Size(RaftMessage.MEMBER_FIELD_NUMBER, member)
                + computeUInt64Size(RaftMessage.GROUP_FIELD_NUMBER, envelope.group())
                + fieldBytes(raftpbBytes);
        out.putVarint(fieldBytes(messageBytes));
        put(out, MESSAGE_TAG, messageBytes);
        put(out, MEMBER_TAG, member);
        put(out, GROUP_TAG, envelope.group());
        put(out, RAFTPB_TAG, raftpbBytes);
        out.putMessage(envelope.message(), raftpbBytes);
    }

    /**
     * Turns snapshot data into a chunk frame without copying it, and returns the part of the buffer to write.
     *
     * @param buffer contains the data, with {@link #MARGIN_BYTES} on either side
     * @param isLast whether to append the End frame
     */
    static ByteBuffer frameChunk(ByteBuffer buffer, int dataBytes, boolean isLast) {
        int frameBytes = fieldBytes(dataBytes);
        int start = MARGIN_BYTES;
        try {
            if (dataBytes > 0) {
                start -= computeUInt32SizeNoTag(frameBytes) + frameBytes - dataBytes;
                CodedOutputStream header = CodedOutputStream.newInstance(buffer.position(start));
                header.writeUInt32NoTag(frameBytes);
                header.writeUInt32NoTag(CHUNK_TAG);
                header.writeUInt32NoTag(dataBytes);
                header.flush();
            }
            buffer.position(MARGIN_BYTES + dataBytes);
            if (isLast) {
                CodedOutputStream trailer = CodedOutputStream.newInstance(buffer);
                trailer.writeMessageNoTag(END);
                trailer.flush();
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot encode a chunk of " + dataBytes + " bytes", e);
        }
        // A view, because a failed write may still move the position after the buffer has been released.
        return buffer.slice(start, buffer.position() - start);
    }

    /** Returns the size of a length-delimited field with a one-byte tag. */
    private static int fieldBytes(int valueBytes) {
        return 1 + computeUInt32SizeNoTag(valueBytes) + valueBytes;
    }

    private static void put(FrameBuffer out, int tag, long value) {
        out.putVarint(tag);
        out.putVarint(value);
    }
}
