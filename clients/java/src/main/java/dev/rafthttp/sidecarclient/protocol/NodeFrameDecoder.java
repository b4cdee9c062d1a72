package dev.rafthttp.sidecarclient.protocol;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.CorruptFrameException;
import dev.rafthttp.Envelope;
import dev.rafthttp.FrameTooLargeException;
import dev.rafthttp.HeapLimits;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.support.Messages;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Reads the {@link NodeFrames} of one body, which may be cut anywhere. Its memory grows with the bytes that arrive, not
 * with the length that a frame announces. One thread at a time decodes; any thread may close it.
 */
public final class NodeFrameDecoder implements AutoCloseable {
    /** The first size of a message's array: about as much as one read brings. */
    private static final int FIRST_BYTES = 64 << 10;

    /** A message up to this size cannot become large, so its heap is not estimated. */
    private static final int SMALL_BYTES = 256;

    private static final byte[] NONE = {};

    /** Receives the decoded messages. Each method returns whether to go on with the next frame. */
    public interface Sink {
        /** Receives the message of a frame without a header. */
        boolean message(Message message, int frameBytes);

        /** Receives the message of a frame with a header. */
        boolean envelope(Envelope envelope, int frameBytes);
    }

    /** Accounts for the heap that one decoder uses. */
    public interface Memory {
        /** Allows any use. */
        Memory UNLIMITED = bytes -> {};

        /** Called before the use changes to so many bytes. An exception ends the decoding. */
        void use(long bytes);

        /** Releases everything, also what is used later. Called by any thread. */
        default void close() {}
    }

    private enum Field {
        MARKER_OR_LENGTH,
        GROUP,
        MEMBER,
        LENGTH,
        MESSAGE
    }

    private final int maxBytes = HeapLimits.OF_JVM.messageBytes();
    private final Memory memory;

    private Field next = Field.MARKER_OR_LENGTH;
    private long offset;
    private long frameStart;
    private boolean hasHeader;
    private long group;
    private long member;
    private int length;

    // What has arrived of the next field.
    private int collected;
    private long number;
    private byte[] body = NONE;

    /** Creates a decoder for messages of up to {@link HeapLimits#messageBytes}. */
    public NodeFrameDecoder(Memory memory) {
        this.memory = memory;
    }

    /**
     * Consumes bytes, up to their end or to the end of a frame at which the sink stops. Keeps no reference to them.
     * After an exception the decoder must not be used again.
     *
     * @throws FrameTooLargeException if a message exceeds the limit, or would take twice as much when decoded
     * @throws CorruptFrameException if the bytes are not frames
     */
    public void decode(ByteBuffer in, Sink sink) {
        while (readHeader(in) && readBody(in)) {
            Message message = parse();
            int frameBytes = (int) (offset - frameStart);
            boolean more = hasHeader ? sink.envelope(envelope(message), frameBytes) : sink.message(message, frameBytes);
            frameStart = offset;
            memory.use(0);
            if (!more) {
                return;
            }
        }
    }

    private boolean readHeader(ByteBuffer in) {
        while (next != Field.MESSAGE && in.hasRemaining()) {
            number = number << Byte.SIZE | in.get() & 0xFF;
            offset++;
            if (++collected == Long.BYTES) {
                collected = 0;
                next = accept(number);
            }
        }
        return next == Field.MESSAGE;
    }

    /** Stores a field of the header, and returns the one that follows it. */
    private Field accept(long value) {
        if (next == Field.GROUP) {
            group = value;
            return Field.MEMBER;
        }
        if (next == Field.MEMBER) {
            member = value;
            return Field.LENGTH;
        }
        if (next == Field.MARKER_OR_LENGTH) {
            hasHeader = value == NodeFrames.MARKER;
            if (hasHeader) {
                return Field.GROUP;
            }
        }
        if (value < 0 || value > maxBytes) {
            throw new FrameTooLargeException("message of " + Long.toUnsignedString(value) + " bytes at offset "
                    + (offset - Long.BYTES) + " is above the limit of " + maxBytes + " bytes");
        }
        length = (int) value;
        return Field.MESSAGE;
    }

    private boolean readBody(ByteBuffer in) {
        int count = Math.min(in.remaining(), length - collected);
        if (collected + count > body.length) {
            int capacity = (int) Math.min(length, Math.max(FIRST_BYTES, 2L * (collected + count)));
            memory.use(capacity);
            body = Arrays.copyOf(body, capacity);
        }
        in.get(body, collected, count);
        collected += count;
        offset += count;
        return collected == length;
    }

    private Message parse() {
        ByteString encoded = UnsafeByteOperations.unsafeWrap(body);
        body = NONE;
        collected = 0;
        next = Field.MARKER_OR_LENGTH;
        if (length > SMALL_BYTES) {
            memory.use(Messages.heapBytesToParse(encoded, 2L * maxBytes));
        }
        try {
            return Messages.parse(encoded);
        } catch (InvalidProtocolBufferException e) {
            throw new CorruptFrameException(frameStart, String.valueOf(e.getMessage()), e);
        }
    }

    private Envelope envelope(Message message) {
        long peer = NodeFrames.addressee(group, member, message);
        if (peer == 0) {
            throw new CorruptFrameException(
                    frameStart, "the message is addressed to nobody: expected a member, or a to that is a member's ID");
        }
        return new Envelope(new MemberId(peer), group, message);
    }

    /**
     * How many bytes of earlier calls the next call would parse. A message is parsed when its last byte arrives, so one
     * byte can bring the work of megabytes.
     *
     * @param arriving the size of the next call's input
     */
    public int dueBytes(int arriving) {
        return next == Field.MESSAGE && arriving >= length - collected ? collected : 0;
    }

    /** Whether the body may end here. */
    public boolean isAtFrameBoundary() {
        return next == Field.MARKER_OR_LENGTH && collected == 0;
    }

    /** The number of bytes consumed so far. */
    public long offset() {
        return offset;
    }

    @Override
    public void close() {
        memory.close();
    }
}
