package dev.rafthttp.internal.server.connector;

import dev.rafthttp.MemberId;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.jspecify.annotations.Nullable;

/** The state that {@link ConnectionLimiter} keeps for one connection. */
final class TrackedConnection {
    private static final long NOT_BEGUN = -1;

    final EndPoint endPoint;

    /** The remote IP address. */
    final String address;

    /** The per-connection rate limiter. */
    final RequestRate rate;

    /** The owning member, or null if unauthenticated. Guarded by {@link ConnectionLimiter}. */
    @Nullable MemberId member;

    /** The HTTP connection; null until Jetty opens it. */
    private volatile @Nullable Connection http;

    private volatile boolean isInUse;

    // Written when a request ends, and by the timer between requests.
    private volatile long bytesBefore;
    private volatile long headersBegunNanos;
    private volatile boolean haveHeadersBegun = true;

    TrackedConnection(EndPoint endPoint, String address, long nowNanos, RequestRate rate) {
        this.rate = rate;
        this.endPoint = endPoint;
        this.address = address;
        this.headersBegunNanos = nowNanos;
    }

    void readBy(Connection connection) {
        http = connection;
    }

    /** Called when the request headers have arrived. */
    void requestBegun() {
        isInUse = true;
    }

    /** Called when the response is complete. */
    void requestEnded() {
        bytesBefore = bytesIn();
        haveHeadersBegun = false;
        isInUse = false;
    }

    boolean isInUse() {
        return isInUse;
    }

    /** Returns whether the next request has exceeded the header timeout. Called only by the timer. */
    boolean areHeadersLate(long nowNanos, long timeoutNanos) {
        if (isInUse) {
            return false;
        }
        if (!haveHeadersBegun) {
            if (bytesIn() != bytesBefore) {
                headersBegunNanos = nowNanos;
                haveHeadersBegun = true;
            }
            return false;
        }
        return nowNanos - headersBegunNanos >= timeoutNanos;
    }

    private long bytesIn() {
        Connection connection = http;
        return connection == null ? NOT_BEGUN : connection.getBytesIn();
    }
}
