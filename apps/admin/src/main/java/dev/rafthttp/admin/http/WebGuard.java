package dev.rafthttp.admin.http;

import dev.rafthttp.internal.net.UrlHost;
import java.net.URI;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/**
 * Refuses requests that web pages make. Any web page can make a browser on the API's machine send simple requests to
 * the API, without asking the user. Such a request could remove a peer, or take the messages of the node.
 *
 * <p>A browser names the origin of the page in {@code Origin} or {@code Sec-Fetch-Site}. Two cases lack these headers
 * or have harmless ones: old browsers, and pages whose host name was changed to resolve to loopback (DNS rebinding).
 * Both are recognized by {@code Host}, which then has the page's name instead of the API's.
 */
final class WebGuard extends Handler.Wrapper {
    private static final String SEC_FETCH_SITE = "Sec-Fetch-Site";

    /** The request comes from a page of the API itself, or from no page, such as a typed address. */
    private static final Set<String> OWN_SITES = Set.of("same-origin", "none");

    /** Jetty writes an IPv6 address in full if the request names no host. */
    private static final Pattern LOOPBACK = Pattern.compile("localhost|127(\\.[0-9]{1,3}){3}|\\[?(::1|(0:){7}1)]?");

    private final boolean isLocal;
    private final String origins;
    private final String ownHost;

    /**
     * @param isLocal whether only clients on the same machine use the API. These never use another host name
     * @param origins the beginning of the API's own origin; empty if a browser cannot open a page of the API
     */
    private WebGuard(Handler api, boolean isLocal, String origins, String ownHost) {
        super(api);
        this.isLocal = isLocal;
        this.origins = origins;
        this.ownHost = ownHost;
    }

    /** For an API on loopback. Its clients use its own host name, or a name of loopback. */
    static WebGuard onLoopback(URI listen, Handler api) {
        return new WebGuard(api, true, origins(listen), lower(UrlHost.of(listen).name()));
    }

    /** For an API with a token. Its clients may use any host name. */
    static WebGuard anywhere(URI listen, Handler api) {
        return new WebGuard(api, false, origins(listen), "");
    }

    private static String origins(URI listen) {
        return listen.getScheme() + "://";
    }

    /** For an API on a Unix socket, which has neither a host name nor an origin. */
    static WebGuard atSocket(Handler api) {
        return new WebGuard(api, false, "", "");
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        String error = error(request);
        if (error == null) {
            return super.handle(request, response, callback);
        }
        response.getHeaders().put(HttpHeader.CONNECTION, "close");
        Rejections.refuse(request, response, callback, HttpStatus.FORBIDDEN_403, error);
        return true;
    }

    private @Nullable String error(Request request) {
        String host = lower(Request.getServerName(request));
        if (isLocal && !host.equals(ownHost) && !LOOPBACK.matcher(host).matches()) {
            return "Host \"" + host + "\": expected localhost, an address on loopback, or the host of --listen-node";
        }
        String origin = request.getHeaders().get(HttpHeader.ORIGIN);
        if (origin != null && (origins.isEmpty() || !lower(origin).equals(origins + lower(authority(request))))) {
            return "Origin \"" + origin + "\": expected none, because web pages may not use the API";
        }
        String site = request.getHeaders().get(SEC_FETCH_SITE);
        if (site != null && !OWN_SITES.contains(lower(site))) {
            return SEC_FETCH_SITE + " \"" + site + "\": expected none, because web pages may not use the API";
        }
        return null;
    }

    private static String authority(Request request) {
        return String.valueOf(request.getHeaders().get(HttpHeader.HOST));
    }

    private static String lower(String text) {
        return text.toLowerCase(Locale.ROOT);
    }
}
