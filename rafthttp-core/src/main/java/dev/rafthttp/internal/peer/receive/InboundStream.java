package dev.rafthttp.internal.peer.receive;

/** The connection that carries an inbound stream, as seen by {@link StreamReceiver}. */
public interface InboundStream {
    /** Closes the stream and its connection. Thread-safe, idempotent and non-blocking. */
    void close(Throwable cause);

    /**
     * Resumes reading. A transport thread first calls {@link StreamReceiver#receive} with the unconsumed bytes, or with
     * an empty buffer if there are none. Thread-safe and non-blocking; may be called repeatedly.
     */
    void resume();
}
