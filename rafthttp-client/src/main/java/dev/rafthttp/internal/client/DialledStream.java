package dev.rafthttp.internal.client;

import dev.rafthttp.RaftTransportException;
import java.net.URI;

/** One stream that this member dials, in either dialect, from the dial to the end. It ends exactly once. */
interface DialledStream {
    /** The URL that is dialled. */
    URI url();

    /** Dials. Call once. */
    void open();

    /** Gives the dial up, unless the peer has accepted it. */
    void dialTimedOut(long timeoutMillis);

    /** Closes the stream and its connection. Any thread, any number of times. */
    void close(Throwable cause);

    /** Learns what becomes of the stream. One of the last two methods is called, once. */
    interface Listener {
        /** The peer has accepted the stream. */
        void opened();

        /** The peer had accepted the stream, and then it ended. */
        void lost();

        /** The stream has carried so many bytes that TLS will soon update its keys. */
        void nearKeyLimit();

        /** Whether the next stream follows the end of this one at once. */
        boolean hasSuccessor();

        /** The peer never accepted the stream. */
        void refused(URI url, RaftTransportException cause);
    }
}
