package dev.rafthttp.microraft;

import com.google.protobuf.ByteString;
import java.io.IOException;

/**
 * Converts the operations of a state machine, and the chunks of its snapshots, into bytes and back. It is never called
 * for changes of the group's members. Called by several threads at the same time.
 */
public interface OperationCodec {

    /** For a state machine whose operations and chunks are strings. */
    static OperationCodec strings() {
        return new StringOperations();
    }

    /**
     * Converts an operation into the data of an entry. The data may be empty, as in etcd's empty entry.
     *
     * @throws IllegalArgumentException if it is not an operation of this state machine
     */
    ByteString write(Object operation);

    /**
     * The inverse of {@link #write}.
     *
     * @throws IOException if the bytes are not an operation
     */
    Object read(ByteString operation) throws IOException;

    /**
     * Converts a chunk into the data of a snapshot. The chunk is sent in one message, so it must be smaller than the
     * transport's largest message, {@link dev.rafthttp.HeapLimits#messageBytes}.
     *
     * @throws IllegalArgumentException if it is not a chunk of this state machine
     */
    ByteString writeChunk(Object chunk);

    /**
     * The inverse of {@link #writeChunk}.
     *
     * @throws IOException if the bytes are not a chunk
     */
    Object readChunk(ByteString chunk) throws IOException;
}
