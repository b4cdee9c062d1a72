package dev.rafthttp.admin.http;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.internal.server.connector.ConnectionLimiter;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Stands behind the guards of an API: who gets here may use it, and keeps its connection. All others are unauthenticated clients, which
 * go when there are too many ({@link ConnectionLimiter}).
 */
final class ClientQuota extends Handler.Wrapper {
    private static final String USER = "user of the API";

    ClientQuota(Handler api) {
        super(api);
    }

    /** @param users connections that users may have; unauthenticated clients have half as many */
    static AccessLimits limits(int users) {
        return new AccessLimits(2 * users, users, AccessLimits.OF_JVM.headerTimeout(), 0, 0);
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        // A request that needs no token does not make its sender a user.
        if (TokenGuard.isPublic(request) || ConnectionLimiter.admit(USER, request.getConnectionMetaData())) {
            return super.handle(request, response, callback);
        }
        response.getHeaders().put(HttpHeader.CONNECTION, "close");
        RefusedBody.refuse(
                request,
                response,
                callback,
                HttpStatus.SERVICE_UNAVAILABLE_503,
                "all connections are in use: expected at most as many as --max-node-connections says");
        return true;
    }
}
