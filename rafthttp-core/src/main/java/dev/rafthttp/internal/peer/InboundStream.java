package dev.rafthttp.internal.peer;

/**
 * The connection of a stream that a peer writes. {@link StreamReceiver} uses it to resume reading and to close the
 * stream.
 */
public interface InboundStream {
    /** Closes the stream and its connection. Any thread, any number of times. Does not block. */
    void close(Throwable cause);

    /**
     * Continues to read. First, a thread of the transport offers {@link StreamReceiver#receive} again the bytes that it
     * left. Any thread, any number of times, also when no bytes were left. Does not block.
     */
    void resume();
}
