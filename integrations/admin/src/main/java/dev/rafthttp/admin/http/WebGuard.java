package dev.rafthttp.admin.http;

import dev.rafthttp.admin.config.ApiHost;
import dev.rafthttp.internal.net.UrlHost;
import java.net.URI;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/**
 * Rejects cross-site requests. Any web page can make a local browser send simple requests to the API, and such requests
 * could remove a member.
 *
 * <p>{@code Sec-Fetch-Site} decides if it is present, because only the browser knows the URL in front of a reverse
 * proxy. Browsers omit it on plain HTTP beyond localhost, where {@code Origin} must match {@code Host} instead. A DNS
 * rebinding attack makes a request appear same-origin to both checks, so {@code Host} itself is checked as well: it then
 * contains the attacker's host name.
 */
final class WebGuard extends Handler.Wrapper {
    private static final String SEC_FETCH_SITE = "Sec-Fetch-Site";

    /** Sec-Fetch-Site values for the API's own pages and for user-initiated navigation. */
    private static final Set<String> OWN_SITES = Set.of("same-origin", "none");

    /**
     * Matches loopback host names, including the expanded IPv6 form that Jetty uses if the request has no Host header.
     */
    private static final Pattern LOOPBACK = Pattern.compile("localhost|127(\\.[0-9]{1,3}){3}|\\[?(::1|(0:){7}1)]?");

    /** The setting that contains {@link #ownHost}, or null to accept any host name. */
    private final @Nullable String listenSetting;

    private final String origins;
    private final String ownHost;

    /** @param origins the scheme prefix of the API's origin, or empty if browsers cannot reach the API */
    private WebGuard(Handler api, @Nullable String listenSetting, String origins, String ownHost) {
        super(api);
        this.listenSetting = listenSetting;
        this.origins = origins;
        this.ownHost = ownHost;
    }

    /**
     * Creates a guard for a loopback API. The guard accepts only loopback host names and the host name in the listen
     * URL.
     */
    static WebGuard onLoopback(URI listen, ApiHost host, Handler api) {
        return new WebGuard(
                api, host.listen, origins(listen), lower(UrlHost.of(listen).name()));
    }

    /** Creates a guard for a token-protected API. The guard accepts any host name. */
    static WebGuard anywhere(URI listen, Handler api) {
        return new WebGuard(api, null, origins(listen), "");
    }

    private static String origins(URI listen) {
        return listen.getScheme() + "://";
    }

    /** Creates a guard for an API on a Unix socket, which has no host name or origin. */
    static WebGuard atSocket(Handler api) {
        return new WebGuard(api, null, "", "");
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        String error = error(request);
        if (error == null) {
            return super.handle(request, response, callback);
        }
        response.getHeaders().put(HttpHeader.CONNECTION, "close");
        Rejections.reject(request, response, callback, HttpStatus.FORBIDDEN_403, error);
        return true;
    }

    private @Nullable String error(Request request) {
        String host = lower(Request.getServerName(request));
        if (listenSetting != null
                && !host.equals(ownHost)
                && !LOOPBACK.matcher(host).matches()) {
            return "Host \"" + host + "\" is not allowed; use localhost, a loopback address or the " + listenSetting
                    + " host, or require a token";
        }
        String site = request.getHeaders().get(SEC_FETCH_SITE);
        if (site != null && !OWN_SITES.contains(lower(site)) && !isLinkToDashboard(request)) {
            return "cross-site requests are not allowed (" + SEC_FETCH_SITE + " \"" + site + "\")";
        }
        String origin = request.getHeaders().get(HttpHeader.ORIGIN);
        if (origin != null && origins.isEmpty()) {
            return "cross-origin requests are not allowed (Origin \"" + origin + "\")";
        }
        if (origin != null && site == null && !lower(origin).equals(origins + lower(authority(request)))) {
            return "cross-origin requests are not allowed (Origin \"" + origin + "\", Host \"" + authority(request)
                    + "\"); a reverse proxy must pass the browser's Host header, including its port";
        }
        return null;
    }

    /** The dashboard's page is a static file, and the page that links to it can neither read nor frame it. */
    private static boolean isLinkToDashboard(Request request) {
        return HttpMethod.GET.is(request.getMethod())
                && "/".equals(Request.getPathInContext(request))
                && request.getHeaders().contains("Sec-Fetch-Mode", "navigate");
    }

    private static String authority(Request request) {
        return String.valueOf(request.getHeaders().get(HttpHeader.HOST));
    }

    private static String lower(String text) {
        return text.toLowerCase(Locale.ROOT);
    }
}
