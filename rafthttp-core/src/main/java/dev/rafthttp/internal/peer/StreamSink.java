package dev.rafthttp.internal.peer;

import java.nio.ByteBuffer;

/** Takes the bytes of an outbound stream: the body of a request that we made, or of a response that we give. */
public interface StreamSink {

    /**
     * Starts to write, without blocking, and never throws. The caller waits for the completion before it writes again.
     *
     * @param piece belongs to the sink until the completion is called
     * @param completion is called exactly once, on any thread, possibly before this method returns
     */
    void write(ByteBuffer piece, WriteCompletion completion);

    /**
     * Ends the body properly, so that the other end reads all that was written. Called at most once, while no write is
     * under way. Does not block.
     */
    void end();

    /**
     * Closes the stream and its connection. A write under way then fails. Any thread, any number of times. Does not
     * block.
     */
    void close(Throwable cause);

    /** How a write ended. */
    interface WriteCompletion {
        /** The operating system has all bytes. */
        void succeeded();

        /** Nobody knows how many bytes were written. The stream cannot be used any more. */
        void failed(Throwable cause);
    }
}
