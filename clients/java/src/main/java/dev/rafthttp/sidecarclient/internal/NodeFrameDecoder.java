package dev.rafthttp.sidecarclient.internal;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.error.CorruptFrameException;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.protocol.Messages;
import dev.rafthttp.raftpb.Message;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Incrementally decodes {@link NodeFrames} from a body that may be split at any byte. Memory use grows with the bytes
 * received rather than with the declared frame length. Frames with invalid messages are skipped and reported to the
 * sink.
 *
 * <p>Only one thread may decode at a time; any thread may close the decoder.
 */
public final class NodeFrameDecoder implements AutoCloseable {
    /** The initial capacity of the message buffer, about the size of one read. */
    private static final int INITIAL_CAPACITY = 64 << 10;

    /** Messages up to this size cannot expand much when decoded, so their decoded size is not estimated. */
    private static final int SMALL_BYTES = 256;

    /**
     * The number of bytes to inspect before a large message is buffered. This covers the type, recipient and sender
     * fields, which protobuf encoders write first.
     */
    private static final int OUTLINE_BYTES = 64;

    /**
     * The largest valid frame length. A larger value means that the body is not in the frame format; for example, any
     * eight bytes of ASCII text exceed this limit when read as a length.
     */
    private static final long MAX_FRAME_BYTES = 1L << 40;

    private static final byte[] NONE = {};
    private static final Diversion DISCARD = bytes -> {};

    /** Receives the decoded frames. */
    public interface Sink {
        /** Receives an ungrouped message. Returns whether to continue with the next frame. */
        boolean message(Message message, int frameBytes);

        /** Receives a message with an envelope prefix. Returns whether to continue with the next frame. */
        boolean envelope(Envelope envelope, int frameBytes);

        /**
         * Signals that the next message is a MsgSnap whose data is stored at the sidecar. {@code bytes} is the size of
         * that data.
         */
        default void separateData(long bytes) {}

        /**
         * Called for an overflow frame, which indicates that the node dropped messages received from {@code member} for
         * {@code group}.
         */
        default void overflow(long group, MemberId member) {}

        /**
         * Lets the sink redirect a frame larger than {@link NodeFrames#LARGE_BYTES} before it is buffered.
         *
         * @return the destination for the encoded message, or null to decode it normally
         */
        default @Nullable Diversion divert(Outline frame) {
            return null;
        }

        /**
         * Reports a skipped frame. The default implementation throws the cause, which aborts decoding.
         *
         * @param cause a {@link FrameTooLargeException}, {@link MemoryLimitException} or {@link CorruptFrameException}
         */
        default void rejected(Outline frame, RaftTransportException cause) {
            throw cause;
        }
    }

    /**
     * A frame's metadata, available before the frame is fully decoded.
     *
     * @param offset the position of the frame in the body
     * @param member the member ID from the envelope prefix, or 0
     * @param message the message's leading scalar fields, such as its type and recipient
     * @param bytes the size of the encoded message
     */
    public record Outline(long offset, long group, long member, Message message, long bytes) {}

    /** Receives an encoded message in chunks. */
    public interface Diversion {
        /** Receives the next chunk. Must not retain the buffer. */
        void write(ByteBuffer bytes);

        /** Called after the last chunk. */
        default void end() {}
    }

    /** Tracks and limits a decoder's heap usage. */
    public interface Memory {
        /** Imposes no limit. */
        Memory UNLIMITED = bytes -> {};

        /**
         * Called with the decoder's new total heap usage, in bytes, before the usage changes.
         *
         * @throws MemoryLimitException to reject the current frame
         */
        void use(long bytes);

        /**
         * Releases the reserved memory. Any memory that is reserved after this call is released as well. May be called
         * from any thread.
         */
        default void close() {}
    }

    private enum Field {
        MARKER_OR_LENGTH,
        DATA_SIZE,
        GROUP,
        MEMBER,
        LENGTH,
        /** The first bytes of a large message. */
        OUTLINE,
        MESSAGE,
        /** The remainder of a diverted or skipped message. */
        DIVERTED
    }

    private final int maxBytes;
    private final Memory memory;

    private Field next = Field.MARKER_OR_LENGTH;
    private long offset;
    private long frameStart;
    private long marker;
    private long group;
    private long member;
    private long length;

    // The number of bytes received for the current field.
    private long collected;
    private long number;
    private byte[] body = NONE;
    private Diversion diversion = DISCARD;

    /**
     * Creates a decoder for messages of up to {@code maxBytes} encoded bytes. After decoding, a message may occupy up
     * to twice that many bytes of heap.
     */
    public NodeFrameDecoder(int maxBytes, Memory memory) {
        this.maxBytes = maxBytes;
        this.memory = memory;
    }

    /**
     * Consumes input until the buffer is empty or the sink requests a stop. Does not retain the buffer. The decoder
     * must not be used after an exception.
     *
     * @throws FrameTooLargeException if a length exceeds 1 TiB
     */
    public void decode(ByteBuffer in, Sink sink) {
        boolean more = true;
        while (more && (in.hasRemaining() || isMessageComplete())) {
            switch (next) {
                case OUTLINE -> readOutline(in, sink);
                case MESSAGE -> more = readMessage(in, sink);
                case DIVERTED -> forward(in);
                default -> readNumber(in, sink);
            }
        }
    }

    private boolean isMessageComplete() {
        return (next == Field.MESSAGE || next == Field.DIVERTED) && collected == length;
    }

    private void readNumber(ByteBuffer in, Sink sink) {
        for (; collected < Long.BYTES && in.hasRemaining(); collected++) {
            number = number << Byte.SIZE | in.get() & 0xFF;
            offset++;
        }
        if (collected < Long.BYTES) {
            return;
        }
        collected = 0;
        if (next == Field.GROUP) {
            group = number;
            next = Field.MEMBER;
        } else if (next == Field.MEMBER) {
            member = number;
            next = Field.LENGTH;
            if (marker == NodeFrames.OVERFLOW) {
                if (group != Envelope.NO_GROUP && member != 0) {
                    sink.overflow(group, new MemberId(member));
                }
                endFrame();
            }
        } else if (next == Field.DATA_SIZE) {
            sink.separateData(number);
            next = Field.MARKER_OR_LENGTH;
        } else if (next == Field.MARKER_OR_LENGTH && NodeFrames.isMarker(number)) {
            marker = number;
            next = marker == NodeFrames.SEPARATE ? Field.DATA_SIZE : Field.GROUP;
        } else if (number < 0 || number > MAX_FRAME_BYTES) {
            throw tooLarge(number, offset - Long.BYTES);
        } else {
            length = number;
            next = length > Math.min(maxBytes, NodeFrames.LARGE_BYTES) ? Field.OUTLINE : Field.MESSAGE;
        }
    }

    private FrameTooLargeException tooLarge(long bytes, long at) {
        return new FrameTooLargeException("message of " + Long.toUnsignedString(bytes) + " bytes at offset " + at
                + " exceeds the limit of " + maxBytes + " bytes");
    }

    private void readOutline(ByteBuffer in, Sink sink) {
        if (body.length == 0) {
            body = new byte[(int) Math.min(length, OUTLINE_BYTES)];
        }
        collect(in, Math.min(in.remaining(), body.length - (int) collected));
        if (collected < body.length) {
            return;
        }
        Diversion target = sink.divert(outline());
        if (target != null) {
            target.write(ByteBuffer.wrap(body));
            divertTo(target);
        } else if (length > maxBytes) {
            reject(sink, tooLarge(length, frameStart));
        } else {
            next = Field.MESSAGE;
        }
    }

    private boolean readMessage(ByteBuffer in, Sink sink) {
        Message message;
        try {
            int count = (int) Math.min(in.remaining(), length - collected);
            ensureCapacity(collected + count);
            collect(in, count);
            if (collected < length) {
                return true;
            }
            message = parse();
        } catch (FrameTooLargeException | MemoryLimitException | CorruptFrameException e) {
            reject(sink, e);
            return true;
        }
        int frameBytes = (int) Math.min(Integer.MAX_VALUE, offset - frameStart);
        body = NONE;
        // Release the reservation first, because the sink may reserve memory for the same message.
        memory.use(0);
        boolean more = marker == NodeFrames.ENVELOPE
                ? sink.envelope(
                        new Envelope(new MemberId(NodeFrames.addressee(group, member, message)), group, message),
                        frameBytes)
                : sink.message(message, frameBytes);
        endFrame();
        return more;
    }

    private void ensureCapacity(long bytes) {
        if (bytes > body.length) {
            int capacity = (int) Math.min(length, Math.max(INITIAL_CAPACITY, 2 * bytes));
            memory.use(capacity);
            body = Arrays.copyOf(body, capacity);
        }
    }

    private void collect(ByteBuffer in, int count) {
        in.get(body, (int) collected, count);
        collected += count;
        offset += count;
    }

    private Message parse() {
        ByteString encoded = UnsafeByteOperations.unsafeWrap(body);
        if (length > SMALL_BYTES) {
            memory.use(Messages.heapBytesToParse(encoded, maxBytes));
        }
        Message message;
        try {
            message = Messages.parse(encoded);
        } catch (InvalidProtocolBufferException e) {
            throw new CorruptFrameException(frameStart, String.valueOf(e.getMessage()), e);
        }
        if (marker == NodeFrames.ENVELOPE && NodeFrames.addressee(group, member, message) == 0) {
            throw new CorruptFrameException(frameStart, "message has no recipient: 'member' and 'to' are both 0");
        }
        return message;
    }

    private void reject(Sink sink, RaftTransportException cause) {
        Outline frame = outline();
        divertTo(DISCARD);
        sink.rejected(frame, cause);
    }

    private void divertTo(Diversion target) {
        diversion = target;
        next = Field.DIVERTED;
        body = NONE;
        memory.use(0);
    }

    private void forward(ByteBuffer in) {
        int count = (int) Math.min(in.remaining(), length - collected);
        diversion.write(in.slice(in.position(), count));
        in.position(in.position() + count);
        collected += count;
        offset += count;
        if (collected == length) {
            Diversion complete = diversion;
            diversion = DISCARD;
            endFrame();
            complete.end();
        }
    }

    private void endFrame() {
        next = Field.MARKER_OR_LENGTH;
        frameStart = offset;
        marker = 0;
        group = Envelope.NO_GROUP;
        member = 0;
        collected = 0;
        memory.use(0);
    }

    private Outline outline() {
        CodedInputStream in = CodedInputStream.newInstance(body, 0, (int) Math.min(collected, OUTLINE_BYTES));
        Message scalars = Message.getDefaultInstance();
        try {
            while (!in.isAtEnd() && WireFormat.getTagWireType(in.readTag()) == WireFormat.WIRETYPE_VARINT) {
                in.readRawVarint64();
                scalars = Message.parser().parseFrom(body, 0, in.getTotalBytesRead());
            }
        } catch (IOException truncated) {
            // The input was cut off in the middle of a field. Use the fields that were parsed so far.
        }
        return new Outline(frameStart, group, member, scalars, length);
    }

    /**
     * Returns the number of previously buffered bytes that the next call to {@link #decode} would parse. A message is
     * parsed only when its last byte arrives, so even a one-byte input can cause megabytes to be parsed.
     *
     * @param arriving the size of the next input in bytes
     */
    public int dueBytes(int arriving) {
        return next == Field.MESSAGE && arriving >= length - collected ? (int) collected : 0;
    }

    /** Returns whether the decoder is between frames. */
    public boolean isAtFrameBoundary() {
        return offset == frameStart;
    }

    /** Returns the number of bytes consumed so far. */
    public long offset() {
        return offset;
    }

    /** Returns the offset of the frame that is being decoded. */
    public long frameOffset() {
        return frameStart;
    }

    @Override
    public void close() {
        memory.close();
    }
}
