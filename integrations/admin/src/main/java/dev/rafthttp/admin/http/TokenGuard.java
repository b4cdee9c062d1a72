package dev.rafthttp.admin.http;

import dev.rafthttp.admin.config.ApiHost;
import java.util.Set;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Rejects requests without a valid bearer token (RFC 6750). {@code /healthz} and {@code /readyz} are exempt, because
 * health probes cannot authenticate.
 */
final class TokenGuard extends Handler.Wrapper {
    private static final Set<String> PUBLIC = Set.of("/healthz", "/readyz");

    private final ApiToken token;
    private final ApiHost host;

    TokenGuard(ApiToken token, ApiHost host, Handler api) {
        super(api);
        this.token = token;
        this.host = host;
    }

    /** Returns whether the request's path is exempt from authentication. */
    static boolean isPublic(Request request) {
        return PUBLIC.contains(Request.getPathInContext(request));
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        if (isPublic(request) || token.matches(request.getHeaders().get(HttpHeader.AUTHORIZATION))) {
            return super.handle(request, response, callback);
        }
        response.getHeaders().put(HttpHeader.WWW_AUTHENTICATE, "Bearer");
        response.getHeaders().put(HttpHeader.CONNECTION, "close");
        Rejections.reject(
                request,
                response,
                callback,
                HttpStatus.UNAUTHORIZED_401,
                "missing or invalid token; send \"Authorization: Bearer TOKEN\" with the token from " + host.tokenFile);
        return true;
    }
}
