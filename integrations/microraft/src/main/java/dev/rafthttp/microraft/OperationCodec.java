package dev.rafthttp.microraft;

import com.google.protobuf.ByteString;
import java.io.IOException;

/**
 * Serializes a state machine's operations and snapshot chunks. Never called for membership changes. Implementations
 * must be thread-safe.
 */
public interface OperationCodec {

    /** Returns a codec for state machines whose operations and chunks are strings. */
    static OperationCodec strings() {
        return new StringOperations();
    }

    /**
     * Serializes an operation as entry data. The result may be empty, as in etcd's no-op entry.
     *
     * @throws IllegalArgumentException if the operation is unsupported
     */
    ByteString write(Object operation);

    /**
     * Deserializes an operation produced by {@link #write}.
     *
     * @throws IOException if the bytes are not a valid operation
     */
    Object read(ByteString operation) throws IOException;

    /**
     * Serializes a chunk as snapshot data. The chunk is sent in one message, so it must be smaller than the transport's
     * message size limit.
     *
     * @throws IllegalArgumentException if the chunk is unsupported
     */
    ByteString writeChunk(Object chunk);

    /**
     * Deserializes a chunk produced by {@link #writeChunk}.
     *
     * @throws IOException if the bytes are not a valid chunk
     */
    Object readChunk(ByteString chunk) throws IOException;
}
