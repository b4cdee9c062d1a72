package dev.rafthttp.sidecar.session;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import dev.rafthttp.DropReason;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.io.Buffers;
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
 * it was. Snapshot data is passed on as it arrives, without being collected. Not thread-safe.
 */
final class FromNodeDecoder {
    /** Every frame may be this large, however low the message size limit is. */
    static final int MIN_LIMIT_BYTES = 1 << 20;

    /** Covers the tags, lengths and route that precede the payload of a frame. */
    private static final int HEADER_BYTES = 64;

    /** The length of a protobuf message is a nonnegative 32-bit number, which needs at most five bytes as a varint. */
    private static final int MAX_LENGTH_BYTES = 5;

    private static final int CHUNK_TAG = FromNode.CHUNK_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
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
    private Mode mode = Mode.START;

    /** The length of a chunk's data, as far as it has been read. */
    private long chunkLength;

    /** What happens to the next bytes of a frame. */
    private enum Mode {
        START,
        COLLECT,
        SKIP,
        /** They may be the length of a chunk's data. */
        CHUNK_LENGTH,
        CHUNK_DATA
    }

    /** Receives the frames. */
    interface Sink {
        void onFrame(FromNode frame) throws ProtocolException;

        /** Returns whether chunk frames are expected. They then go to {@link #onChunk}. */
        default boolean expectsChunks() {
            return false;
        }

        /** Receives the next piece of snapshot data, which is valid until this method returns. */
        default void onChunk(ByteBuffer data) {}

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
        if (mode == Mode.START && length > 0 && in.hasRemaining()) {
            boolean isChunk = in.get(in.position()) == CHUNK_TAG && sink.expectsChunks();
            mode = isChunk && length > HEADER_BYTES && !isOversized() ? Mode.CHUNK_LENGTH : Mode.COLLECT;
        }
        if (mode == Mode.CHUNK_LENGTH) {
            readChunkLength(in);
        }
        if (mode == Mode.COLLECT) {
            collect(in, sink);
        }
        if (mode == Mode.SKIP || mode == Mode.CHUNK_DATA) {
            int count = (int) Math.min(in.remaining(), length - received);
            if (mode == Mode.CHUNK_DATA && count > 0) {
                sink.onChunk(in.slice(in.position(), count));
            }
            in.position(in.position() + count);
            received += count;
        }
        if (received == length) {
            endFrame(sink);
        }
    }

    /** Returns the number of buffered bytes, all of which are parsed when the last byte of their frame arrives. */
    int bufferedBytes() {
        return mode == Mode.COLLECT ? received : 0;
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

    private boolean isOversized() {
        return length - HEADER_BYTES > maxPayloadBytes;
    }

    /** Reads the tag and the length. If the frame contains more than this field, it is left to protobuf's parser. */
    private void readChunkLength(ByteBuffer in) {
        if (received == 0) {
            body = new byte[HEADER_BYTES];
            body[received++] = in.get();
            chunkLength = 0;
        }
        while (mode == Mode.CHUNK_LENGTH && in.hasRemaining()) {
            byte next = in.get();
            chunkLength |= (next & 0x7FL) << (7 * (received - 1));
            body[received++] = next;
            if (next >= 0 || received > MAX_LENGTH_BYTES) {
                mode = next >= 0 && received + chunkLength == length ? Mode.CHUNK_DATA : Mode.COLLECT;
            }
        }
    }

    private void collect(ByteBuffer in, Sink sink) throws ProtocolException {
        boolean isOversized = isOversized();
        int wanted = isOversized ? HEADER_BYTES : (int) length;
        if (received == body.length && received < wanted && in.hasRemaining()) {
            // The first array is within the free allowance, and only a full array grows. The header is therefore
            // complete if memory runs out.
            int capacity = Buffers.grownCapacity(received + 1, Quota.FREE_BYTES, wanted);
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
        mode = Mode.SKIP;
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
        FromNode frame = mode == Mode.SKIP || mode == Mode.CHUNK_DATA ? null : parse();
        lengthBytes = 0;
        hasLength = false;
        length = 0;
        received = 0;
        mode = Mode.START;
        // Release the memory first, because the sink may charge for the same bytes.
        release();
        if (frame != null && frame.hasChunk() && sink.expectsChunks()) {
            sink.onChunk(frame.getChunk().asReadOnlyByteBuffer());
        } else if (frame != null) {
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
