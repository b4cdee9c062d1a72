package dev.rafthttp.admin.http;

import dev.rafthttp.admin.config.ApiHost;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;

/** A Jetty error handler that responds in the API's JSON error format. */
public final class JsonErrors implements Request.Handler {
    private final ApiHost host;

    JsonErrors(ApiHost host) {
        this.host = host;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        int status = response.getStatus();
        if (HttpStatus.hasNoBody(status)) {
            response.write(true, BufferUtil.EMPTY_BUFFER, callback);
            return true;
        }
        boolean isFromPeer = status == HttpStatus.NOT_FOUND_404
                && String.valueOf(request.getHttpURI().getPath()).matches("/raft(/.*)?");
        String error = isFromPeer
                ? "this port serves the HTTP API (" + host.listen
                        + "); Raft peers must connect to the member's peer URL"
                : status + " " + HttpStatus.getMessage(status);
        Json.error(response, callback, status, error);
        return true;
    }
}
