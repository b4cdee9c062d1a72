package dev.rafthttp.admin.http;

import dev.rafthttp.internal.util.RateLimitedLogger;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/**
 * Limits the connections of an API. A connection is unauthenticated until one of its requests has passed the guards
 * and reached this handler. When there are too many of those, the oldest is closed; Jetty's own limit would stop
 * accepting instead, so that anybody could lock the node out.
 *
 * <p>Thread-safe. Its lock is not held while a connection is closed.
 */
final class ConnectionQuota extends Handler.Wrapper implements Connection.Listener {
    private final RateLimitedLogger log = new RateLimitedLogger(ConnectionQuota.class);
    private final int max;

    // Guarded by this. The keys are Jetty's HTTP connections, which exist from before the TLS handshake.
    private final Set<Connection> unauthenticated = new LinkedHashSet<>();
    private final Map<Connection, Integer> requestsInProgress = new HashMap<>();

    /** @param max authenticated connections; there may be half as many unauthenticated ones */
    ConnectionQuota(int max, Handler api) {
        super(api);
        this.max = max;
    }

    @Override
    public void onOpened(Connection connection) {
        if (connection instanceof ConnectionMetaData) {
            evict(add(connection), "too_many_unauthenticated");
        }
    }

    /** Returns the connection that has to make room, if any. */
    private synchronized @Nullable Connection add(Connection connection) {
        unauthenticated.add(connection);
        if (unauthenticated.size() <= Math.max(1, max / 2)) {
            return null;
        }
        Connection oldest = unauthenticated.iterator().next();
        unauthenticated.remove(oldest);
        return oldest;
    }

    @Override
    public synchronized void onClosed(Connection connection) {
        unauthenticated.remove(connection);
        requestsInProgress.remove(connection);
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        // A request that needs no token authenticates nobody.
        if (TokenGuard.isPublic(request) || admit(request)) {
            return super.handle(request, response, callback);
        }
        response.getHeaders().put(HttpHeader.CONNECTION, "close");
        Rejections.refuse(
                request,
                response,
                callback,
                HttpStatus.SERVICE_UNAVAILABLE_503,
                "all connections are in use: expected at most " + max);
        return true;
    }

    /** Counts a request, closing an idle connection if that makes room for it. False if all are busy. */
    private boolean admit(Request request) {
        Connection connection = request.getConnectionMetaData().getConnection();
        Connection idle = null;
        synchronized (this) {
            if (unauthenticated.contains(connection)) {
                if (requestsInProgress.size() >= max) {
                    idle = anyIdle();
                    if (idle == null) {
                        return false;
                    }
                    requestsInProgress.remove(idle);
                }
                unauthenticated.remove(connection);
                requestsInProgress.put(connection, 0);
            }
            count(connection, 1);
        }
        Request.addCompletionListener(request, failure -> count(connection, -1));
        evict(idle, "too_many");
        return true;
    }

    private synchronized void count(Connection connection, int change) {
        requestsInProgress.computeIfPresent(connection, (same, requests) -> requests + change);
    }

    private synchronized @Nullable Connection anyIdle() {
        return requestsInProgress.entrySet().stream()
                .filter(each -> each.getValue() == 0)
                .map(Map.Entry::getKey)
                .findAny()
                .orElse(null);
    }

    private void evict(@Nullable Connection connection, String reason) {
        if (connection == null) {
            return;
        }
        EndPoint socket = connection.getEndPoint();
        log.warn("closed the API connection from {}: {}", socket.getRemoteSocketAddress(), reason);
        // The socket itself: a TLS endpoint would first try to send its closing alert.
        (socket instanceof EndPoint.Wrapper tls ? tls.unwrap() : socket).close();
    }
}
