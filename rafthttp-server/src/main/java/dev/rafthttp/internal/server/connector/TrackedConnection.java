package dev.rafthttp.internal.server.connector;

import dev.rafthttp.MemberId;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.jspecify.annotations.Nullable;

/** One connection at a member's peer port, as {@link ConnectionLimiter} sees it. */
final class TrackedConnection {
    private static final long NOT_BEGUN = -1;

    final EndPoint endPoint;

    /** The IP address of the other end. */
    final String address;

    /** Of this connection alone. */
    final RequestRate rate;

    /** The member that the connection belongs to; null: an unauthenticated client. Guarded by {@link ConnectionLimiter}. */
    @Nullable MemberId member;

    /** Reads the requests; null before Jetty has opened it. */
    private volatile @Nullable Connection http;

    private volatile boolean isInUse;

    // Written at the end of a request, and by the tick while there is none.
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

    /** The headers of a request have arrived. */
    void requestBegun() {
        isInUse = true;
    }

    /** The request has received a response. The connection may stay unused, or bring another request. */
    void requestEnded() {
        bytesBefore = bytesIn();
        haveHeadersBegun = false;
        isInUse = false;
    }

    boolean isInUse() {
        return isInUse;
    }

    /** Whether the headers of the next request have taken too long. Called at each tick, by one thread. */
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
