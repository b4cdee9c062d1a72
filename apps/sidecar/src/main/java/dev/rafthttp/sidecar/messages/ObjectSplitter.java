package dev.rafthttp.sidecar.messages;

import dev.rafthttp.admin.http.RejectedRequestException;
import dev.rafthttp.sidecarclient.protocol.NodeFrameDecoder;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;

/**
 * Finds the JSON objects in a body, which follow each other with white space between them, such as one per line. The
 * input may be cut anywhere. It looks only at braces, brackets and strings; the handler checks whether an object is valid
 * JSON. It holds one object at a time. Belongs to the thread that reads the body.
 */
final class ObjectSplitter {
    /** What a value becomes beside its text: an element of Gson's tree, its place in a map or list, and an entry. */
    private static final int VALUE_BYTES = 128;

    private final int maxBytes;
    private final NodeFrameDecoder.Memory charge;
    private final Handler handler;
    private ByteArrayOutputStream object = new ByteArrayOutputStream();
    private long values;
    private long offset;
    private long objectStart;
    private int depth;
    private boolean isInString;
    private boolean isEscaped;

    /** Takes the objects. */
    interface Handler {
        /**
         * Takes an object.
         *
         * @param start its offset in the body
         * @throws IllegalArgumentException if the object is not what the handler expects
         */
        void object(ByteBuffer utf8, long start);
    }

    /**
     * @param maxBytes the largest object, in bytes. Parsed, it may take twice as much
     * @param charge pays for what the object will become, until it has been taken
     */
    ObjectSplitter(int maxBytes, NodeFrameDecoder.Memory charge, Handler handler) {
        this.charge = charge;
        this.maxBytes = maxBytes;
        this.handler = handler;
    }

    /**
     * Consumes the bytes up to the end, or up to the first error.
     *
     * @throws RejectedRequestException if an object is above the limit
     * @throws dev.rafthttp.MemoryLimitException if there is no capacity for it now
     * @throws IllegalArgumentException if there is something other than an object. It names the offset
     */
    void split(ByteBuffer bytes) {
        int from = bytes.position();
        while (bytes.hasRemaining()) {
            byte next = bytes.get();
            boolean isWithin = depth > 0;
            if (isWithin) {
                within(next);
            } else {
                begin(next);
                from = bytes.position() - 1;
            }
            if (isWithin && depth == 0) {
                keep(bytes, from);
                byte[] whole = object.toByteArray();
                object = new ByteArrayOutputStream();
                values = 0;
                handler.object(ByteBuffer.wrap(whole), objectStart);
                charge.use(0);
            }
            offset++;
        }
        if (depth > 0) {
            keep(bytes, from);
        }
    }

    private void begin(byte next) {
        if (next == '{') {
            depth = 1;
            objectStart = offset;
        } else if (next != ' ' && next != '\n' && next != '\r' && next != '\t') {
            throw new IllegalArgumentException("there is " + shown(next) + " at offset " + offset
                    + ": expected JSON objects, each a raftpb.Message, such as one per line");
        }
    }

    private static String shown(byte next) {
        return next > ' ' && next <= '~' ? "'" + (char) next + "'" : "a byte 0x%02x".formatted(next);
    }

    private void within(byte next) {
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

    /** Keeps the part of the object that is in the buffer, up to the buffer's position. */
    private void keep(ByteBuffer bytes, int from) {
        int count = bytes.position() - from;
        if (object.size() + count > maxBytes) {
            throw RejectedRequestException.tooLarge("the object at offset " + objectStart + " has more than " + maxBytes
                    + " bytes: send larger messages as frames, with Content-Type " + FrameBatch.CONTENT_TYPE);
        }
        charge((long) object.size() + count);
        byte[] some = new byte[count];
        bytes.get(from, some);
        object.writeBytes(some);
    }

    private void charge(long bytes) {
        long parsed = bytes + Math.max(bytes, values * VALUE_BYTES);
        if (parsed > Math.max(2L * maxBytes, PostMemory.FREE_BYTES)) {
            throw RejectedRequestException.tooLarge("the object at offset " + objectStart + " has " + values
                    + " values or more, which would take more than " + 2L * maxBytes
                    + " bytes: send larger messages as frames, with Content-Type " + FrameBatch.CONTENT_TYPE);
        }
        charge.use(parsed);
    }

    /** Releases the part of an object that it holds. */
    void close() {
        object = new ByteArrayOutputStream(0);
        charge.close();
    }

    /** Whether the last object is complete. */
    boolean isBetweenObjects() {
        return depth == 0;
    }

    /** The offset of the next byte in the body. */
    long offset() {
        return offset;
    }

    /** The offset at which the last object begins. */
    long objectStart() {
        return objectStart;
    }
}
