package dev.rafthttp.internal.peer;

import dev.rafthttp.RaftTransportException;

/** One stream that this member dials, in either dialect, from the dial to the end. It ends exactly once. Any thread. */
public interface DialledStream {

    /** Dials. Call once. */
    void open();

    /** Gives the dial up, unless the peer has accepted it. */
    void dialTimedOut(long timeoutMillis);

    /** In the push dialect: lets the peer take what is under way, and then ends the stream. Does nothing before it is open. */
    default void finish() {}

    /** Whether the peer has said that the stream passes an HTTP proxy. Asked after it has opened. */
    default boolean isProxied() {
        return false;
    }

    /** Whether something other than a member or a slow link has stopped the request. Asked after it was refused. */
    default boolean mayBeBlockedByProxy() {
        return false;
    }

    /** Closes the stream and its connection. Any number of times. */
    void close(Throwable cause);

    /** Learns what becomes of the stream. Either {@link #lost} or {@link #refused} is called, once. Any thread. */
    interface Listener {

        /** The peer has accepted the stream. */
        void opened();

        /** The peer had accepted the stream, and then it ended. */
        void lost();

        /** The peer never accepted the stream. */
        void refused(RaftTransportException cause);

        /** The stream has carried so many bytes that TLS will soon update its keys. */
        void nearKeyLimit();

        /** Whether the next stream has been dialled, so that the end of this one is no failure. */
        boolean hasSuccessor();
    }
}
