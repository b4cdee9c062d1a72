package dev.rafthttp.sidecar.session;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import dev.rafthttp.DropReason;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.RaftMessage;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Decodes length-delimited {@link FromNode} frames from input that may be split at any byte. Memory use grows with the
 * bytes received rather than with the declared length. A frame that does not fit is skipped, and the sink learns what
 * it was. Not thread-safe.
 */
final class FromNodeDecoder {
    /** Every frame may be this large, however low the message size limit is. */
    static final int MIN_LIMIT_BYTES = 1 << 20;

    /** Covers the tags, lengths and route that precede the payload of a frame. */
    private static final int HEADER_BYTES = 64;

    /** The length of a protobuf message is a nonnegative 32-bit number, which needs at most five bytes as a varint. */
    private static final int MAX_LENGTH_BYTES = 5;

    private static final Parser<FromNode> PARSER = DiscardUnknownFieldsParser.wrap(FromNode.parser());
    private static final byte[] NONE = {};

    private final int maxMessageBytes;
    private final int maxPayloadBytes;
    private final Quota.Charge memory;

    private int lengthBytes;
    private boolean hasLength;
    private long length;
    private int received;
    private byte[] body = NONE;
    private boolean isSkipping;

    /** Receives the frames. */
    interface Sink {
        void onFrame(FromNode frame) throws ProtocolException;

        /** Called instead of {@link #onFrame} as soon as it is clear that the frame does not fit. */
        void onSkipped(Skipped frame) throws ProtocolException;
    }

    /**
     * A frame that exceeds the size limit or the available memory.
     *
     * @param route the member and group, if the frame is a message
     */
    record Skipped(FromNode.FrameCase kind, RaftMessage route, DropReason reason, String error) {}

    /** @param memory is charged for a frame until it is passed to the sink */
    FromNodeDecoder(int maxMessageBytes, Quota.Charge memory) {
        this.maxMessageBytes = maxMessageBytes;
        this.maxPayloadBytes = Math.max(maxMessageBytes, MIN_LIMIT_BYTES);
        this.memory = memory;
    }

    /**
     * Consumes input up to the end of the current frame. Does not retain the buffer.
     *
     * @throws ProtocolException if the input is not a frame. The decoder must not be used afterward
     */
    void decode(ByteBuffer in, Sink sink) throws ProtocolException {
        if (!readLength(in)) {
            return;
        }
        if (!isSkipping) {
            collect(in, sink);
        }
        if (isSkipping) {
            int count = (int) Math.min(in.remaining(), length - received);
            in.position(in.position() + count);
            received += count;
        }
        if (received == length) {
            endFrame(sink);
        }
    }

    /** Returns the number of buffered bytes, all of which are parsed when the last byte of their frame arrives. */
    int bufferedBytes() {
        return isSkipping ? 0 : received;
    }

    private boolean readLength(ByteBuffer in) throws ProtocolException {
        while (!hasLength && in.hasRemaining()) {
            byte next = in.get();
            length |= (next & 0x7FL) << (7 * lengthBytes++);
            hasLength = next >= 0;
            if (length > Integer.MAX_VALUE || (!hasLength && lengthBytes == MAX_LENGTH_BYTES)) {
                throw new ProtocolException("invalid frame length: expected a varint of at most " + Integer.MAX_VALUE);
            }
        }
        return hasLength;
    }

    private void collect(ByteBuffer in, Sink sink) throws ProtocolException {
        boolean isOversized = length - HEADER_BYTES > maxPayloadBytes;
        int wanted = isOversized ? HEADER_BYTES : (int) length;
        if (received == body.length && received < wanted && in.hasRemaining()) {
            // The first array is within the free allowance, and only a full array grows. The header is therefore
            // complete if memory runs out.
            int capacity = (int) Math.min(wanted, Math.max(Quota.FREE_BYTES, 2L * body.length));
            try {
                memory.reserve(capacity);
            } catch (MemoryLimitException e) {
                skip(sink, DropReason.MEMORY_LIMIT, "cannot read a frame of " + length + " bytes: " + e.getMessage());
                return;
            }
            body = Arrays.copyOf(body, capacity);
        }
        int count = Math.min(in.remaining(), body.length - received);
        in.get(body, received, count);
        received += count;
        if (isOversized && received == wanted) {
            boolean isMessage = WireFormat.getTagFieldNumber(body[0]) == FromNode.MESSAGE_FIELD_NUMBER;
            int limit = isMessage ? maxMessageBytes : maxPayloadBytes;
            skip(sink, DropReason.TOO_LARGE, "frame of " + length + " bytes exceeds the limit of " + limit + " bytes");
        }
    }

    private void skip(Sink sink, DropReason reason, String error) throws ProtocolException {
        CodedInputStream header = CodedInputStream.newInstance(body, 0, HEADER_BYTES);
        isSkipping = true;
        release();
        try {
            FromNode.FrameCase kind = FromNode.FrameCase.forNumber(WireFormat.getTagFieldNumber(header.readTag()));
            sink.onSkipped(new Skipped(
                    kind == null ? FromNode.FrameCase.FRAME_NOT_SET : kind,
                    kind == FromNode.FrameCase.MESSAGE ? route(header) : RaftMessage.getDefaultInstance(),
                    reason,
                    error));
        } catch (ProtocolException e) {
            throw e;
        } catch (IOException e) {
            throw invalid(e);
        }
    }

    /** Reads the fields that precede the payload. Protobuf encoders write fields in the order of their numbers. */
    private static RaftMessage route(CodedInputStream header) throws IOException {
        RaftMessage.Builder route = RaftMessage.newBuilder();
        header.readRawVarint32();
        int field = WireFormat.getTagFieldNumber(header.readTag());
        if (field == RaftMessage.MEMBER_FIELD_NUMBER) {
            route.setMember(header.readUInt64());
            field = WireFormat.getTagFieldNumber(header.readTag());
        }
        if (field == RaftMessage.GROUP_FIELD_NUMBER) {
            route.setGroup(header.readUInt64());
        }
        return route.build();
    }

    private void endFrame(Sink sink) throws ProtocolException {
        FromNode frame = isSkipping ? null : parse();
        lengthBytes = 0;
        hasLength = false;
        length = 0;
        received = 0;
        isSkipping = false;
        // Release the memory first, because the sink may charge for the same bytes.
        release();
        if (frame != null) {
            sink.onFrame(frame);
        }
    }

    private FromNode parse() throws ProtocolException {
        CodedInputStream in = UnsafeByteOperations.unsafeWrap(body).newCodedInput();
        in.enableAliasing(true);
        try {
            FromNode frame = PARSER.parseFrom(in);
            // The parser stops silently at a stray end-group tag.
            in.checkLastTagWas(0);
            return frame;
        } catch (InvalidProtocolBufferException e) {
            throw invalid(e);
        }
    }

    private ProtocolException invalid(IOException cause) {
        return new ProtocolException("frame of " + length + " bytes is not a valid FromNode: " + cause.getMessage());
    }

    private void release() {
        body = NONE;
        memory.release();
    }
}
