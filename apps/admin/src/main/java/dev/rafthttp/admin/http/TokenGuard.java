package dev.rafthttp.admin.http;

import java.util.Set;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Refuses requests without the right token in {@code Authorization: Bearer …} (RFC 6750). {@code /healthz} and
 * {@code /readyz} need no token, because the programs that watch processes have none.
 */
final class TokenGuard extends Handler.Wrapper {
    /** Paths that need no token. */
    private static final Set<String> PUBLIC = Set.of("/healthz", "/readyz");

    private final ApiToken token;

    TokenGuard(ApiToken token, Handler api) {
        super(api);
        this.token = token;
    }

    /** Whether anybody may send a request. */
    static boolean isPublic(Request request) {
        return PUBLIC.contains(Request.getPathInContext(request));
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        if (isPublic(request) || token.isCarriedBy(request.getHeaders().get(HttpHeader.AUTHORIZATION))) {
            return super.handle(request, response, callback);
        }
        response.getHeaders().put(HttpHeader.WWW_AUTHENTICATE, "Bearer");
        response.getHeaders().put(HttpHeader.CONNECTION, "close");
        Rejections.refuse(
                request,
                response,
                callback,
                HttpStatus.UNAUTHORIZED_401,
                "expected \"Authorization: Bearer TOKEN\" with the token in the file of --node-token-file");
        return true;
    }
}
