package dev.rafthttp.microraft;

import com.google.protobuf.ByteString;

/** Encodes string operations and chunks as UTF-8. Immutable. */
final class StringOperations implements OperationCodec {

    @Override
    public ByteString write(Object operation) {
        if (operation instanceof String text) {
            return ByteString.copyFromUtf8(text);
        }
        throw new IllegalArgumentException(
                "operation must be a String, not " + operation.getClass().getName());
    }

    @Override
    public Object read(ByteString operation) {
        return operation.toStringUtf8();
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
