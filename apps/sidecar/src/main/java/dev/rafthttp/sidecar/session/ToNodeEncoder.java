package dev.rafthttp.sidecar.session;

import static com.google.protobuf.CodedOutputStream.computeUInt32SizeNoTag;
import static com.google.protobuf.CodedOutputStream.computeUInt64Size;

import com.google.protobuf.WireFormat;
import dev.rafthttp.Envelope;
import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.session.RaftMessage;
import dev.rafthttp.session.ToNode;

/** Appends length-delimited {@link ToNode} frames to a buffer. */
final class ToNodeEncoder {
    private static final int MESSAGE_TAG = ToNode.MESSAGE_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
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

    /** Returns the size of a length-delimited field with a one-byte tag. */
    private static int fieldBytes(int valueBytes) {
        return 1 + computeUInt32SizeNoTag(valueBytes) + valueBytes;
    }

    private static void put(FrameBuffer out, int tag, long value) {
        out.putVarint(tag);
        out.putVarint(value);
    }
}
