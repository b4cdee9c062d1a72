package dev.rafthttp.admin.http;

import dev.rafthttp.admin.config.ApiHost;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Serves the dashboard page at {@code /} and its assets under {@code /dashboard/}, and delegates all other requests to
 * the API. Thread-safe.
 *
 * <p>The files are static and contain no cluster data, so they require no token. The dashboard prompts the user for the
 * token and sends it with its API requests.
 */
final class DashboardFiles extends Handler.Wrapper {
    private static final String RESOURCES = "dev/rafthttp/admin/dashboard/";
    private static final String UPLOT = "META-INF/resources/webjars/uplot/1.6.30/dist/";

    private static final String SCRIPT = "text/javascript; charset=utf-8";
    private static final String STYLE = "text/css; charset=utf-8";

    /** The files that can be served, by request path. Using an explicit allowlist prevents path traversal. */
    private static final Map<String, File> FILES = Map.ofEntries(
            Map.entry("/", new File(RESOURCES + "index.html", "text/html; charset=utf-8")),
            Map.entry("/dashboard/icon.svg", new File(RESOURCES + "icon.svg", "image/svg+xml")),
            Map.entry("/dashboard/dashboard.css", new File(RESOURCES + "dashboard.css", STYLE)),
            script("dashboard.js"),
            script("api.js"),
            script("charts.js"),
            script("dom.js"),
            script("events.js"),
            script("links.js"),
            script("model.js"),
            script("picture.js"),
            script("raft.js"),
            script("snapshots.js"),
            script("table.js"),
            script("tap.js"),
            script("words.js"),
            Map.entry("/dashboard/uplot.js", new File(UPLOT + "uPlot.iife.min.js", SCRIPT)),
            Map.entry("/dashboard/uplot.css", new File(UPLOT + "uPlot.min.css", STYLE)));

    /**
     * The meta tags that tell the dashboard whether the API requires a token, so that it can prompt for the token
     * before sending a request.
     */
    private static final String NO_TOKEN = "<meta name=\"token\" content=\"none\">";

    private static final String TOKEN = "<meta name=\"token\" content=\"needed\">";

    /**
     * Restricts the dashboard to same-origin scripts and requests, and forbids framing. Trusted Types prevent scripts
     * from interpreting strings as HTML.
     */
    private static final HttpFields HEADERS = HttpFields.build()
            .put(
                    "Content-Security-Policy",
                    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self';"
                            + " base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
                            + " require-trusted-types-for 'script'; trusted-types 'none'")
            .put("X-Content-Type-Options", "nosniff")
            .put("Referrer-Policy", "no-referrer")
            .put("Cross-Origin-Opener-Policy", "same-origin")
            .put("Cross-Origin-Resource-Policy", "same-origin")
            // Disable caching, because a cached script could be incompatible with an upgraded server.
            .put(HttpHeader.CACHE_CONTROL, "no-store")
            .asImmutable();

    private final boolean needsToken;
    private final ApiHost host;

    private record File(String resource, String type) {
        byte[] read() throws IOException {
            // On the module path, only the class loader finds the resources of another jar.
            try (InputStream content = Objects.requireNonNull(
                    DashboardFiles.class.getClassLoader().getResourceAsStream(resource), resource)) {
                return content.readAllBytes();
            }
        }
    }

    private static Map.Entry<String, File> script(String script) {
        return Map.entry("/dashboard/" + script, new File(RESOURCES + script, SCRIPT));
    }

    DashboardFiles(boolean needsToken, ApiHost host, Handler api) {
        super(api);
        this.needsToken = needsToken;
        this.host = host;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        File file = FILES.get(Request.getPathInContext(request));
        if (file == null) {
            return super.handle(request, response, callback);
        }
        if (Json.isAllowed(request, response, callback, "GET", "HEAD")) {
            byte[] content = file.read();
            if (needsToken && file.type().startsWith("text/html")) {
                content = new String(content, StandardCharsets.UTF_8)
                        .replace(NO_TOKEN, TOKEN)
                        .replace(ApiHost.PROGRAM.tokenFile, host.tokenFile)
                        .getBytes(StandardCharsets.UTF_8);
            }
            response.setStatus(HttpStatus.OK_200);
            response.getHeaders().add(HEADERS).put(HttpHeader.CONTENT_TYPE, file.type());
            response.write(true, ByteBuffer.wrap(content), callback);
        }
        return true;
    }

    /** The handler blocks while reading a resource. */
    @Override
    public InvocationType getInvocationType() {
        return InvocationType.BLOCKING;
    }
}
