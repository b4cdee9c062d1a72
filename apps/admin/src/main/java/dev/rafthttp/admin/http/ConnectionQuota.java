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
 * Limits the number of API connections. A connection counts as unauthenticated until one of its requests passes the
 * security checks and reaches this handler. When there are too many unauthenticated connections, the oldest one is
 * closed. Jetty's built-in limit is not used because it stops accepting connections, which would let any client lock
 * out the node.
 *
 * <p>Thread-safe. Connections are closed without holding the lock.
 */
final class ConnectionQuota extends Handler.Wrapper implements Connection.Listener {
    private final RateLimitedLogger log = new RateLimitedLogger(ConnectionQuota.class);
    private final int max;

    // The unauthenticated connections, oldest first. Guarded by this. Both collections hold Jetty's HTTP connections,
    // which are created before the TLS handshake.
    private final Set<Connection> unauthenticated = new LinkedHashSet<>();
    private final Map<Connection, Integer> requestsInProgress = new HashMap<>();

    /**
     * @param max the maximum number of authenticated connections; half as many unauthenticated connections are allowed
     */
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

    /** Registers a new connection and returns the connection to evict, if any. */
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
        // A request to a public path does not mark the connection as authenticated.
        if (TokenGuard.isPublic(request) || admit(request)) {
            return super.handle(request, response, callback);
        }
        response.getHeaders().put(HttpHeader.CONNECTION, "close");
        Rejections.reject(
                request,
                response,
                callback,
                HttpStatus.SERVICE_UNAVAILABLE_503,
                "too many API connections (limit " + max + ")");
        return true;
    }

    /** Admits a request, evicting an idle connection if necessary. Returns false if all connections are busy. */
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
        log.warn("closed API connection from {}: {}", socket.getRemoteSocketAddress(), reason);
        // Close the raw socket, because a TLS endpoint would first try to send close_notify.
        (socket instanceof EndPoint.Wrapper tls ? tls.unwrap() : socket).close();
    }
}
