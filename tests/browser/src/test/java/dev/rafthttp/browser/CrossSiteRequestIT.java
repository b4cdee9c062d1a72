package dev.rafthttp.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Page;
import com.sun.net.httpserver.HttpServer;
import dev.rafthttp.admin.http.ApiServer;
import dev.rafthttp.admin.http.RejectionLog;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.LogLines;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the API against a hostile page that sends requests without a CORS preflight. */
@Tag("browser")
class CrossSiteRequestIT {
    private final URI url = FreeUrls.next();
    private final Queue<String> reached = new ConcurrentLinkedQueue<>();
    private HttpServer pages;

    private final Handler api = new Handler.Abstract() {
        @Override
        public boolean handle(Request request, Response response, Callback callback) {
            reached.add(request.getMethod() + " " + Request.getPathInContext(request));
            // Respond with 200. After a 204, the iframe would not navigate or fire its load event.
            response.setStatus(200);
            response.write(true, BufferUtil.EMPTY_BUFFER, callback);
            return true;
        }
    };

    @BeforeEach
    void start() throws IOException {
        pages = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        byte[] page = page().getBytes(StandardCharsets.UTF_8);
        pages.createContext("/page", exchange -> {
            exchange.getResponseHeaders().add("Content-Type", "text/html");
            exchange.sendResponseHeaders(200, page.length);
            exchange.getResponseBody().write(page);
            exchange.close();
        });
        pages.start();
    }

    @AfterEach
    void close() {
        if (pages != null) {
            pages.stop(0);
        }
    }

    /** Returns a page that sends three requests and sets its title once all have completed. */
    private String page() {
        return """
            <a href="API/">Dashboard</a>
            <iframe name="frame"></iframe>
            <form method="post" action="API/v1/form" target="frame" enctype="text/plain"><input name="a"></form>
            <script>
            const image = new Promise(ended => {
              const each = new Image();
              each.onload = each.onerror = ended;
              each.src = "API/v1/image";
            });
            const text = fetch("API/v1/fetch", {method: "POST", mode: "no-cors", body: "{}"}).catch(() => {});
            const form = new Promise(ended => {
              document.querySelector("form").submit();
              document.querySelector("iframe").onload = ended;
            });
            Promise.all([image, text, form]).then(() => { document.title = "done"; });
            </script>
            """.replace("API", url.toString());
    }

    private void visitPage(Chromium browser) {
        // Browsers treat localhost and 127.0.0.1 as different sites.
        browser.page().navigate("http://localhost:" + pages.getAddress().getPort() + "/page");
        assertThat(browser.page()).hasTitle("done");
    }

    private void browse() {
        try (Chromium browser = new Chromium()) {
            visitPage(browser);
        }
    }

    @Test
    void shouldOpenDashboardWhenUserFollowsLink() throws Exception {
        try (ApiServer server = new ApiServer(url, Optional.empty(), Optional.empty(), api);
                Chromium browser = new Chromium()) {
            server.start();
            visitPage(browser);

            Page page = browser.page();
            assertThat(page.waitForResponse(url + "/", () -> page.click("a")).status())
                    .isEqualTo(200);

            page.waitForCondition(() -> reached.contains("GET /v1/status"));
        }
    }

    @Test
    void shouldRejectCrossSiteRequests() throws Exception {
        try (ApiServer server = new ApiServer(url, Optional.empty(), Optional.empty(), api);
                LogLines rejections = LogLines.of(RejectionLog.class)) {
            server.start();

            browse();

            assertThat(reached).isEmpty();
            assertThat(rejections.texts()).anyMatch(line -> line.contains("rejected with status 403"));
        }
    }

    /** Verifies that the requests reach an unprotected API, so that the previous test cannot pass by accident. */
    @Test
    void shouldReceiveCrossSiteRequestsWithoutGuard() throws Exception {
        try (ApiServer server = new ApiServer(url, api, Duration.ofSeconds(1))) {
            server.start();

            browse();

            assertThat(reached).contains("GET /v1/image", "POST /v1/fetch", "POST /v1/form");
        }
    }
}
