package dev.rafthttp.internal.http;

import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.jspecify.annotations.Nullable;

/** The state that {@link ConnectionLimiter} keeps for one connection. */
final class TrackedConnection {
    private static final long NOT_OPENED = -1;

    final EndPoint endPoint;

    final ClientAddress address;

    /** The owner, or null if unauthenticated. Guarded by {@link ConnectionLimiter}. */
    @Nullable Object owner;

    /** The HTTP connection; null until Jetty opens it. */
    private volatile @Nullable Connection http;

    private volatile boolean isInUse;

    // The total number of bytes that had been received when the last request ended.
    private volatile long bytesBefore;
    private volatile long headersStartNanos;
    private volatile boolean readingHeaders = true;

    TrackedConnection(EndPoint endPoint, ClientAddress address, long nowNanos) {
        this.endPoint = endPoint;
        this.address = address;
        this.headersStartNanos = nowNanos;
    }

    void readBy(Connection connection) {
        http = connection;
    }

    /** Called when the request headers have arrived. */
    void requestStarted() {
        isInUse = true;
    }

    /** Called when the response is complete. */
    void requestEnded() {
        bytesBefore = bytesIn();
        readingHeaders = false;
        isInUse = false;
    }

    boolean isInUse() {
        return isInUse;
    }

    /** Returns whether the next request has exceeded the header timeout. Called only by the timer. */
    boolean isHeaderTimeoutExceeded(long nowNanos, long timeoutNanos) {
        if (isInUse) {
            return false;
        }
        if (!readingHeaders) {
            if (bytesIn() != bytesBefore) {
                headersStartNanos = nowNanos;
                readingHeaders = true;
            }
            return false;
        }
        return nowNanos - headersStartNanos >= timeoutNanos;
    }

    private long bytesIn() {
        Connection connection = http;
        return connection == null ? NOT_OPENED : connection.getBytesIn();
    }
}
