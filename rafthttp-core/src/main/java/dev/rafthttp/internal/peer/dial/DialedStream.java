package dev.rafthttp.internal.peer.dial;

import dev.rafthttp.RaftTransportException;
import java.util.concurrent.CompletableFuture;

/** A stream that this member dials, in either dialect. It terminates exactly once. Thread-safe. */
public interface DialedStream {

    /** Starts the dial. Call once. */
    void open();

    /** Returns whether the dial is still waiting for a TCP connection. */
    boolean isConnecting();

    /** Aborts the dial unless the peer has already accepted it. */
    void dialTimedOut(long timeoutMillis);

    /**
     * Closes a push stream gracefully, after the messages in flight are delivered. Has no effect before the stream is
     * open.
     */
    default void finish() {}

    /** Returns whether the peer reported an HTTP proxy in the path. Valid once the stream is open. */
    default boolean isProxied() {
        return false;
    }

    /** Returns whether a streaming request has been sent, and no member has responded to it. */
    default boolean mayBeBlockedByProxy() {
        return false;
    }

    /** Closes the stream and its connection. Idempotent. */
    void close(Throwable cause);

    /** Receives the stream's events on any thread. Exactly one of {@link #lost} and {@link #rejected} is called. */
    interface Listener {

        /** Called when the peer accepts the stream. */
        void opened();

        /** Called when an accepted stream ends. */
        void lost();

        /** Called when the dial fails. */
        void rejected(RaftTransportException cause);

        /** Called when the stream has carried so much data that it must be renewed. */
        void expired();

        /** Called when the peer acknowledges a link heartbeat on a push stream that is waiting for the handover. */
        void acknowledged(long roundTripNanos);

        /**
         * Returns a future that completes when the lane's previous stream has ended, and fails if this stream is
         * abandoned first. The stream carries no messages until then.
         */
        CompletableFuture<Void> handover();

        /** Returns whether a replacement has been dialed, in which case the end of this stream is not a failure. */
        boolean hasSuccessor();
    }
}
