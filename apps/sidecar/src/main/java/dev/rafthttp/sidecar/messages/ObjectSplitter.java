package dev.rafthttp.sidecar.messages;

import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.sidecarclient.internal.NodeFrameDecoder;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Splits a request body into whitespace-separated JSON objects. Input chunks may end at any byte. The splitter tracks
 * only braces, brackets and strings, and leaves validation to the handler. It buffers one object at a time. Not
 * thread-safe.
 */
final class ObjectSplitter {
    /**
     * An upper bound on the heap used by each parsed JSON value. A nested object and its key occupy 224 bytes in a Gson
     * tree, and protobuf's parser builds a second tree.
     */
    private static final int VALUE_BYTES = 448;

    /** Number of copies of the JSON text that exist in memory while Gson and protobuf parse it. */
    private static final int TEXT_COPIES = 6;

    /**
     * The maximum number of characters retained from an object's top-level text. This is enough for the scalar fields
     * of any message.
     */
    private static final int OUTLINE_CHARS = 4 << 10;

    private final int maxBytes;
    private final NodeFrameDecoder.Memory charge;
    private final Handler handler;
    private ByteArrayOutputStream object = new ByteArrayOutputStream();
    /** The top-level text of the current object, used to identify the object if it is too large to buffer. */
    private final StringBuilder outline = new StringBuilder();

    /** The reason for skipping the rest of the current object, or null if the object is being buffered. */
    private @Nullable RaftTransportException rejection;

    private long values;
    private long chargedBytes;
    private long offset;
    private long objectStart;
    private int depth;
    private boolean isInString;
    private boolean isEscaped;

    /** Receives the objects. */
    interface Handler {
        /**
         * Receives an object.
         *
         * @param start the object's offset in the body
         * @param outline the object's text without the contents of nested values, possibly truncated
         */
        void object(ByteBuffer utf8, long start, CharSequence outline);

        /**
         * Reports an object that was skipped.
         *
         * @param cause a {@link FrameTooLargeException} or a {@link MemoryLimitException}
         */
        void rejected(CharSequence outline, RaftTransportException cause);
    }

    /**
     * @param maxBytes the object size limit in bytes; parsing an object may use seven times as much heap
     * @param charge accounts for the parsed size of an object until the handler has processed it
     */
    ObjectSplitter(int maxBytes, NodeFrameDecoder.Memory charge, Handler handler) {
        this.charge = charge;
        this.maxBytes = maxBytes;
        this.handler = handler;
    }

    /**
     * Consumes all bytes, or stops at the first error.
     *
     * @throws IllegalArgumentException if the input contains something other than objects and whitespace
     */
    void split(ByteBuffer bytes) {
        int from = bytes.position();
        while (bytes.hasRemaining()) {
            byte next = bytes.get();
            boolean isInObject = depth > 0;
            if (isInObject) {
                if (depth == 1 && outline.length() < OUTLINE_CHARS) {
                    outline.append((char) (next & 0xFF));
                }
                scan(next);
            } else {
                begin(next);
                from = bytes.position() - 1;
            }
            if (isInObject && depth == 0) {
                append(bytes, from);
                endObject();
            }
            offset++;
        }
        if (depth > 0) {
            append(bytes, from);
        }
    }

    private void endObject() {
        if (rejection == null) {
            byte[] whole = object.toByteArray();
            object = new ByteArrayOutputStream();
            handler.object(ByteBuffer.wrap(whole), objectStart, outline);
        } else {
            handler.rejected(outline, rejection);
        }
        rejection = null;
        outline.setLength(0);
        values = 0;
        charge.use(0);
    }

    private void begin(byte next) {
        if (next == '{') {
            depth = 1;
            objectStart = offset;
        } else if (next != ' ' && next != '\n' && next != '\r' && next != '\t') {
            throw new IllegalArgumentException(
                    "invalid JSON at offset " + offset + ": unexpected " + describe(next) + ", expected an object");
        }
    }

    private static String describe(byte next) {
        return next > ' ' && next <= '~' ? "character '" + (char) next + "'" : "byte 0x%02x".formatted(next);
    }

    private void scan(byte next) {
        if (isInString) {
            if (isEscaped) {
                isEscaped = false;
            } else if (next == '\\') {
                isEscaped = true;
            } else if (next == '"') {
                isInString = false;
            }
        } else if (next == '"') {
            isInString = true;
        } else if (next == '{' || next == '[') {
            depth++;
            values++;
        } else if (next == ',') {
            values++;
        } else if (next == '}' || next == ']') {
            depth--;
        }
    }

    /** Appends the bytes between {@code from} and the buffer's position to the current object. */
    private void append(ByteBuffer bytes, int from) {
        if (rejection != null) {
            return;
        }
        byte[] part = new byte[bytes.position() - from];
        try {
            charge((long) object.size() + part.length);
        } catch (FrameTooLargeException | MemoryLimitException e) {
            rejection = e;
            object = new ByteArrayOutputStream();
            charge.use(0);
            return;
        }
        bytes.get(from, part);
        object.writeBytes(part);
    }

    private void charge(long bytes) {
        if (bytes > maxBytes) {
            throw tooLarge("exceeds the limit of " + maxBytes + " bytes");
        }
        chargeHeap(TEXT_COPIES * bytes + VALUE_BYTES * values);
    }

    /**
     * Reserves more memory for the object that the handler is parsing.
     *
     * @throws FrameTooLargeException if the object needs more memory than any object may use
     * @throws MemoryLimitException if the memory is not available
     */
    void reserve(long additionalBytes) {
        chargeHeap(chargedBytes + additionalBytes);
    }

    private void chargeHeap(long heapBytes) {
        long maxHeapBytes = (TEXT_COPIES + 1L) * maxBytes + Quota.FREE_BYTES;
        if (heapBytes > maxHeapBytes) {
            throw tooLarge("contains too many values: parsing requires at least " + heapBytes
                    + " bytes of memory (limit " + maxHeapBytes + " bytes)");
        }
        charge.use(heapBytes);
        chargedBytes = heapBytes;
    }

    private FrameTooLargeException tooLarge(String problem) {
        return new FrameTooLargeException("JSON object at offset " + objectStart + " " + problem
                + "; send larger messages as frames, with Content-Type " + FrameBatch.CONTENT_TYPE);
    }

    /** Releases any partially buffered object. */
    void close() {
        object = new ByteArrayOutputStream(0);
        charge.close();
    }

    /** Returns whether the last object is complete. */
    boolean isBetweenObjects() {
        return depth == 0;
    }

    /** Returns the body offset of the next byte. */
    long offset() {
        return offset;
    }

    /** Returns the body offset of the last object. */
    long objectStart() {
        return objectStart;
    }
}
