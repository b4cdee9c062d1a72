package dev.rafthttp.admin.http;

import dev.rafthttp.internal.http.ConnectionLimiter;
import java.util.concurrent.Executor;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Marks a connection as authenticated once one of its requests has passed the guards. All such connections share one
 * connection limit and one set of threads.
 */
final class ApiAdmission extends Handler.Wrapper {
    private final int maxConnections;
    private final Executor requestThreads;

    ApiAdmission(int maxConnections, Executor requestThreads, Handler api) {
        super(api);
        this.maxConnections = maxConnections;
        this.requestThreads = requestThreads;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        if (TokenGuard.isPublic(request)) {
            return super.handle(request, response, callback);
        }
        if (ConnectionLimiter.admit(this, request.getConnectionMetaData())) {
            // A connection's first request arrives on another thread, which the limit on request threads does not
            // cover.
            requestThreads.execute(() -> handleAdmitted(request, response, callback));
        } else {
            response.getHeaders().put(HttpHeader.CONNECTION, "close");
            String error = "too many API connections (limit " + maxConnections + ")";
            Rejections.reject(request, response, callback, HttpStatus.SERVICE_UNAVAILABLE_503, error);
        }
        return true;
    }

    private void handleAdmitted(Request request, Response response, Callback callback) {
        try {
            if (!super.handle(request, response, callback)) {
                Response.writeError(request, response, callback, HttpStatus.NOT_FOUND_404);
            }
        } catch (Throwable e) {
            callback.failed(e);
        }
    }
}
