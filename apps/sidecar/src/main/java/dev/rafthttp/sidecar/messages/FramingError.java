package dev.rafthttp.sidecar.messages;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import dev.rafthttp.internal.codec.FrameLimits;
import dev.rafthttp.raftpb.Message;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Optional;

/**
 * Recognizes common errors in the framing of posted messages, so that the error can name them. Without this, the
 * author of a node would only learn that a length is absurd. Collects the first bytes of one body.
 */
public final class FramingError {
    /** Enough for a length and for the part of a message by which it can be recognized. */
    private static final int PREFIX_BYTES = 64;

    private static final String EXPECTED =
            ": expected for each message its length as a big-endian u64, then the message";

    /** Type, to and from: fewer fields could be chance. */
    private static final int LEAST_FIELDS = 3;

    private static final int VARINT_BITS = 7;
    private static final int MOST_VARINT_BYTES = 5;

    private final ByteBuffer prefix = ByteBuffer.allocate(PREFIX_BYTES);

    /** Keeps a copy of the body's first bytes. Does not change the buffer. */
    public void look(ByteBuffer arrived) {
        if (prefix.hasRemaining()) {
            ByteBuffer some = arrived.duplicate();
            some.limit(some.position() + Math.min(some.remaining(), prefix.remaining()));
            prefix.put(some);
        }
    }

    /** What the body's first frame looks like, and what is expected. Empty if no error is recognized. */
    public Optional<String> recognized() {
        ByteBuffer bytes = prefix.duplicate().flip();
        // A message begins with its type or, without a type, with the next field. The type is tried first, because
        // every message without its first two bytes, which are the type, also begins with the next field.
        return looksLike(bytes, Message.TYPE_FIELD_NUMBER)
                .or(() -> looksLike(bytes, Message.TO_FIELD_NUMBER))
                .map(what -> "the body begins with what looks like " + what + EXPECTED);
    }

    /**
     * What a length above the limit would be if its bytes were little-endian. Empty if that is not a possible length
     * either.
     */
    public Optional<String> reversed() {
        if (prefix.position() < Long.BYTES) {
            return Optional.empty();
        }
        long reversed = Long.reverseBytes(prefix.getLong(0));
        return isLength(reversed)
                ? Optional.of("as a little-endian number it would be " + reversed + EXPECTED)
                : Optional.empty();
    }

    private static Optional<String> looksLike(ByteBuffer bytes, int firstField) {
        if (bytes.remaining() > Long.BYTES) {
            long length = bytes.order(ByteOrder.LITTLE_ENDIAN).getLong(0);
            if (isMessageAt(bytes, Long.BYTES, length, firstField)) {
                return Optional.of("a u64 length of " + length + ", little-endian");
            }
        }
        if (bytes.remaining() > Integer.BYTES) {
            long big = Integer.toUnsignedLong(bytes.order(ByteOrder.BIG_ENDIAN).getInt(0));
            long little = Integer.toUnsignedLong(Integer.reverseBytes((int) big));
            // If both are possible, the shorter one is meant: a first message is short.
            long length = Math.min(big, little);
            if (isMessageAt(bytes, Integer.BYTES, length, firstField)) {
                return Optional.of(
                        "a u32 length of " + length + ", " + (length == big ? "big-endian" : "little-endian"));
            }
        }
        return varint(bytes, firstField).or(() -> without(bytes, firstField));
    }

    private static Optional<String> varint(ByteBuffer bytes, int firstField) {
        long length = 0;
        for (int at = 0; at < Math.min(bytes.remaining(), MOST_VARINT_BYTES); at++) {
            length |= (long) (bytes.get(at) & Byte.MAX_VALUE) << (VARINT_BITS * at);
            if (bytes.get(at) >= 0) {
                return isMessageAt(bytes, at + 1, length, firstField)
                        ? Optional.of("a varint length of " + length + ", as protobuf's writeDelimitedTo writes")
                        : Optional.empty();
            }
        }
        return Optional.empty();
    }

    private static Optional<String> without(ByteBuffer bytes, int firstField) {
        if (bytes.remaining() > 1 && bytes.get(0) == '{' && bytes.get(1) == '"') {
            return Optional.of("JSON, which must be sent with Content-Type application/json");
        }
        return isMessageAt(bytes, 0, FrameLimits.DEFAULT.maxFrameBytes(), firstField)
                ? Optional.of("a message without a length")
                : Optional.empty();
    }

    private static boolean isLength(long length) {
        return length > 0 && length <= FrameLimits.DEFAULT.maxFrameBytes();
    }

    /**
     * Whether the bytes at a place look like a message. The known part must consist of at least {@link #LEAST_FIELDS}
     * fields, with the numbers and wire types of a message, in the order in which all implementations write them.
     */
    private static boolean isMessageAt(ByteBuffer bytes, int start, long length, int firstField) {
        int available = (int) Math.min(bytes.remaining() - start, length);
        if (!isLength(length) || available <= 0) {
            return false;
        }
        CodedInputStream in = CodedInputStream.newInstance(bytes.slice(start, available));
        int fields = 0;
        int last = firstField;
        try {
            while (!in.isAtEnd()) {
                int tag = in.readTag();
                int number = WireFormat.getTagFieldNumber(tag);
                FieldDescriptor field = Message.getDescriptor().findFieldByNumber(number);
                if (field == null
                        || field.getLiteType().getWireType() != WireFormat.getTagWireType(tag)
                        || (fields == 0 ? number != firstField : number < last)) {
                    return false;
                }
                in.skipField(tag);
                last = number;
                fields++;
            }
            return fields >= LEAST_FIELDS;
        } catch (IOException e) {
            // Only the first bytes are kept, so the last field may be incomplete. It must be complete if the whole
            // message was kept.
            return fields >= LEAST_FIELDS && available < length;
        }
    }
}
