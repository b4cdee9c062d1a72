package dev.rafthttp.microraft;

import com.google.protobuf.ByteString;
import java.io.IOException;

/**
 * Serializes a state machine's operations and snapshot chunks. Never called for membership changes. Implementations
 * must be thread-safe.
 *
 * <p>Every replica applies what {@link #read} returns, including the leader, so a value that the codec rounds is rounded
 * everywhere. The same bytes must be decoded alike on every member.
 *
 * <p>Every method is called with the context class loader of the thread that built the member.
 */
public interface OperationCodec {

    /** Returns a codec for state machines whose operations and chunks are strings. It preserves every string. */
    static OperationCodec strings() {
        return new StringOperations();
    }

    /**
     * Serializes an operation as entry data. The result may be empty, as in etcd's no-op entry. Called once
     * for each operation. If it or {@link #read} throws within {@code replicate}, only that operation fails.
     *
     * @throws IllegalArgumentException if the operation is unsupported
     */
    ByteString write(Object operation);

    /**
     * Deserializes an operation produced by {@link #write}. Called several times for each operation.
     *
     * @throws IOException if the bytes are not a valid operation
     */
    Object read(ByteString operation) throws IOException;

    /**
     * Serializes a chunk as snapshot data. A chunk may use at most a quarter of the receiver's heap. Over a custom {@link
     * PeerLink} it travels in one message, so it must also fit the message size limit.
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
