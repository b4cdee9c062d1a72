package dev.rafthttp.microraft;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;

/**
 * Encodes string operations and chunks as UTF-8. That cannot represent half of a surrogate pair, so a string with one is
 * encoded as {@link #UTF_16} followed by its big-endian code units. Immutable.
 */
final class StringOperations implements OperationCodec {
    /** A byte that never occurs in UTF-8. */
    private static final byte UTF_16 = (byte) 0xff;

    @Override
    public ByteString write(Object operation) {
        if (!(operation instanceof String text)) {
            throw new IllegalArgumentException(
                    "operation must be a String, not " + operation.getClass().getName());
        }
        if (!hasUnpairedSurrogate(text)) {
            return ByteString.copyFromUtf8(text);
        }
        ByteBuffer units = ByteBuffer.allocate(1 + Character.BYTES * text.length());
        units.put(UTF_16).asCharBuffer().put(text);
        return ByteString.copyFrom(units.array());
    }

    private static boolean hasUnpairedSurrogate(String text) {
        for (int i = 0; i < text.length(); i++) {
            char unit = text.charAt(i);
            if (Character.isSurrogate(unit)
                    && (++i == text.length() || !Character.isSurrogatePair(unit, text.charAt(i)))) {
                return true;
            }
        }
        return false;
    }

    @Override
    public Object read(ByteString operation) {
        return operation.isEmpty() || operation.byteAt(0) != UTF_16
                ? operation.toStringUtf8()
                : operation.substring(1).asReadOnlyByteBuffer().asCharBuffer().toString();
    }

    @Override
    public ByteString writeChunk(Object chunk) {
        return write(chunk);
    }

    @Override
    public Object readChunk(ByteString chunk) {
        return read(chunk);
    }
}
