package dev.rafthttp.internal.peer.context;

import dev.rafthttp.internal.protocol.Incarnation;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** The destination of an outbound stream: a request body or a response body. */
public interface StreamSink {

    /**
     * Starts a write. Never blocks or throws. The caller must wait for completion before writing again.
     *
     * @param piece owned by the sink until the write completes
     * @param completion called exactly once, on any thread, possibly before this method returns
     */
    void write(ByteBuffer piece, WriteCompletion completion);

    /** Ends the body gracefully, without blocking. Called at most once, with no write in flight. */
    void end();

    /** Closes the stream and its connection, failing any write in flight. Thread-safe, idempotent and non-blocking. */
    void close(Throwable cause);

    /** Returns the incarnation that reads the stream, or null if it stated none, as with etcd. */
    default @Nullable Incarnation reader() {
        return null;
    }

    /** Returns whether the bytes are sent in a series of requests instead of one body. */
    default boolean isBatched() {
        return false;
    }

    /** Receives the outcome of a write. */
    interface WriteCompletion {
        /** Called when all bytes have been written to the socket. */
        void succeeded();

        /** Called when the write fails after an unknown number of bytes. The stream is then unusable. */
        void failed(Throwable cause);
    }
}
