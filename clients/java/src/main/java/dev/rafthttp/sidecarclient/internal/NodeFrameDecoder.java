package dev.rafthttp.sidecarclient.internal;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import dev.rafthttp.Envelope;
import dev.rafthttp.HeapLimits;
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
 * Decodes the {@link NodeFrames} of one body, which may be split at any byte. Memory grows with the bytes that arrive,
 * not with the length that a frame announces. A frame whose message is unusable is skipped and reported to the sink.
 *
 * <p>One thread at a time decodes; any thread may close the decoder.
 */
public final class NodeFrameDecoder implements AutoCloseable {
    /** The initial size of a message's array: about one read. */
    private static final int FIRST_BYTES = 64 << 10;

    /** A message up to this size cannot expand much, so its decoded size is not estimated. */
    private static final int SMALL_BYTES = 256;

    /** Enough for the type, the addressee and the sender, which protobuf encoders write first. */
    private static final int OUTLINE_BYTES = 64;

    /** A larger length means that the body does not consist of frames. Any text starts with such a length. */
    private static final long MAX_FRAME_BYTES = 1L << 40;

    private static final byte[] NONE = {};
    private static final Diversion DISCARD = bytes -> {};

    /** Receives the decoded frames. */
    public interface Sink {
        /** Receives a message of no group. Returns whether to continue with the next frame. */
        boolean message(Message message, int frameBytes);

        /** Receives a message with an envelope prefix. Returns whether to continue with the next frame. */
        boolean envelope(Envelope envelope, int frameBytes);

        /** Announces that the next message is a MsgSnap with this many bytes of separate data. */
        default void separateData(long bytes) {}

        /** Reports that the node has dropped messages that it received from a group at a member. */
        default void overflow(long group, MemberId member) {}

        /**
         * Offers a frame above {@link NodeFrames#LARGE_BYTES} before it is collected in memory.
         *
         * @return the destination of the encoded message, or null to decode it as usual
         */
        default @Nullable Diversion divert(Outline frame) {
            return null;
        }

        /**
         * Reports a frame that is skipped. By default the cause is thrown, which ends the decoding.
         *
         * @param cause a {@link FrameTooLargeException}, {@link MemoryLimitException} or {@link CorruptFrameException}
         */
        default void rejected(Outline frame, RaftTransportException cause) {
            throw cause;
        }
    }

    /**
     * What is known about a frame without decoding all of it.
     *
     * @param offset the position of the frame in the body
     * @param member from the envelope prefix, or 0
     * @param message the leading scalar fields of the message, such as type and addressee
     * @param bytes the size of the encoded message
     */
    public record Outline(long offset, long group, long member, Message message, long bytes) {}

    /** Receives an encoded message in pieces. */
    public interface Diversion {
        /** Receives the next piece. Must not retain the buffer. */
        void write(ByteBuffer bytes);

        /** Called after the last piece. */
        default void end() {}
    }

    /** Accounts for the heap that one decoder uses. */
    public interface Memory {
        /** Allows any use. */
        Memory UNLIMITED = bytes -> {};

        /**
         * Called before the use changes to this many bytes.
         *
         * @throws MemoryLimitException to reject the current frame
         */
        void use(long bytes);

        /** Releases everything, including later use. Called by any thread. */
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
        /** The rest of a message that is diverted or skipped. */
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

    // The received part of the next field.
    private long collected;
    private long number;
    private byte[] body = NONE;
    private Diversion diversion = DISCARD;

    /** Creates a decoder for messages of up to {@link HeapLimits#messageBytes}. */
    public NodeFrameDecoder(Memory memory) {
        this(HeapLimits.OF_JVM.messageBytes(), memory);
    }

    /** Creates a decoder for messages of up to {@code maxBytes}, which may take twice as much when decoded. */
    public NodeFrameDecoder(int maxBytes, Memory memory) {
        this.maxBytes = maxBytes;
        this.memory = memory;
    }

    /**
     * Consumes bytes, up to their end or to the end of a frame at which the sink stops. Does not retain the buffer.
     * After an exception the decoder must not be used again.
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
            int capacity = (int) Math.min(length, Math.max(FIRST_BYTES, 2 * bytes));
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
            memory.use(Messages.heapBytesToParse(encoded, 2L * maxBytes));
        }
        Message message;
        try {
            message = Messages.parse(encoded);
        } catch (InvalidProtocolBufferException e) {
            throw new CorruptFrameException(frameStart, String.valueOf(e.getMessage()), e);
        }
        if (marker == NodeFrames.ENVELOPE && NodeFrames.addressee(group, member, message) == 0) {
            throw new CorruptFrameException(frameStart, "the message has no addressee: member and to are both 0");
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
            // The outline ends at the last complete field.
        }
        return new Outline(frameStart, group, member, scalars, length);
    }

    /**
     * Returns how many bytes from earlier calls the next call would parse. A message is parsed when its last byte
     * arrives, so one byte can trigger megabytes of work.
     *
     * @param arriving the size of the next call's input
     */
    public int dueBytes(int arriving) {
        return next == Field.MESSAGE && arriving >= length - collected ? (int) collected : 0;
    }

    /** Returns whether the body may end here. */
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
