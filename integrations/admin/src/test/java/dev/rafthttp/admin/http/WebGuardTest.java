package dev.rafthttp.admin.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.admin.config.TokenFile;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.RawConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the {@code Host}, {@code Origin} and {@code Sec-Fetch-Site} checks. */
class WebGuardTest {
    private final URI url = FreeUrls.next();
    private final AtomicInteger reached = new AtomicInteger();

    private final Handler api = new Handler.Abstract() {
        @Override
        public boolean handle(Request request, Response response, Callback callback) {
            reached.incrementAndGet();
            response.setStatus(204);
            response.write(true, BufferUtil.EMPTY_BUFFER, callback);
            return true;
        }
    };

    private ApiServer server = new ApiServer(url, Optional.empty(), Optional.empty(), api);

    @TempDir
    Path directory;

    @AfterEach
    void close() {
        server.close();
    }

    private String respond(String... headers) {
        return RawConnection.exchange(
                url,
                "POST /v1/faults HTTP/1.1\n" + String.join("\n", headers)
                        + "\nConnection: close\nContent-Length: 0\n\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1:80", "127.1.2.3", "localhost:80", "LOCALHOST", "[::1]:80"})
    void shouldAcceptLoopbackHost(String host) throws Exception {
        server.start();

        assertThat(respond("Host: " + host)).startsWith("HTTP/1.1 204 ");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "evil.example",
                "evil.example:80",
                "127.0.0.1.evil.example",
                "localhost.evil.example",
                "10.0.0.1",
                "0.0.0.0"
            })
    void shouldRejectNonLoopbackHost(String host) throws Exception {
        server.start();

        assertThat(respond("Host: " + host))
                .startsWith("HTTP/1.1 403 ")
                .contains("Host \\\"" + host.replace(":80", "") + "\\\" is not allowed")
                .doesNotContainIgnoringCase("Access-Control");
        assertThat(reached).hasValue(0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"http://evil.example", "https://127.0.0.1", "http://127.0.0.1:1", "null"})
    void shouldRejectForeignOrigin(String origin) throws Exception {
        server.start();

        assertThat(respond("Host: 127.0.0.1", "Origin: " + origin))
                .startsWith("HTTP/1.1 403 ")
                .contains("not allowed (Origin \\\"" + origin + "\\\"")
                .doesNotContainIgnoringCase("Access-Control");
        assertThat(reached).hasValue(0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"cross-site", "same-site", "anything"})
    void shouldRejectCrossSiteFetch(String site) throws Exception {
        server.start();

        assertThat(respond("Host: 127.0.0.1", "Sec-Fetch-Site: " + site))
                .startsWith("HTTP/1.1 403 ")
                .contains("Sec-Fetch-Site \\\"" + site + "\\\"");
        assertThat(reached).hasValue(0);
    }

    /** HTTP/1.0 health checks may omit Host. Jetty then derives the host from the local address. */
    @Test
    void shouldAcceptRequestWithoutHostHeader() throws Exception {
        URI own = URI.create("http://127.0.0.1:" + url.getPort());
        server = new ApiServer(own, Optional.empty(), Optional.empty(), api);
        server.start();

        assertThat(RawConnection.exchange(own, "GET /healthz HTTP/1.0\r\n\r\n")).startsWith("HTTP/1.1 204 ");
    }

    @Test
    void shouldAcceptNavigationAndSameOriginRequests() throws Exception {
        server.start();

        assertThat(respond("Host: 127.0.0.1:7", "Sec-Fetch-Site: none")).startsWith("HTTP/1.1 204 ");
        assertThat(respond("Host: 127.0.0.1:7", "Origin: http://127.0.0.1:7", "Sec-Fetch-Site: same-origin"))
                .startsWith("HTTP/1.1 204 ");
    }

    @Test
    void shouldCheckOriginButNotHostWhenTokenIsSet() throws Exception {
        Path file = Files.writeString(directory.resolve("token"), "secret");
        server = new ApiServer(url, Optional.of(TokenFile.read(file)), Optional.empty(), api);
        server.start();

        assertThat(respond("Host: sidecar.internal", "Authorization: Bearer secret"))
                .startsWith("HTTP/1.1 204 ");
        assertThat(respond("Host: sidecar.internal", "Authorization: Bearer secret", "Origin: http://evil.example"))
                .startsWith("HTTP/1.1 403 ");
        assertThat(respond("Host: sidecar.internal")).startsWith("HTTP/1.1 401 ");
    }

    @ParameterizedTest
    @CsvSource({
        "GET /, navigate, 200",
        "GET /, no-cors, 403",
        "POST /, navigate, 403",
        "GET /v1/status, navigate, 403",
        "GET /dashboard/api.js, no-cors, 403"
    })
    void shouldAcceptOnlyLinkToDashboardFromAnotherSite(String request, String mode, int status) throws Exception {
        server.start();

        String headers = "Host: localhost\nSec-Fetch-Site: cross-site\nSec-Fetch-Mode: " + mode;
        assertThat(RawConnection.exchange(url, request + " HTTP/1.0\n" + headers + "\n\n"))
                .startsWith("HTTP/1.1 " + status);
        assertThat(reached).hasValue(0);
    }

    @Test
    void shouldLetSecFetchSiteDecideWhenProxyReplacesHost() throws Exception {
        server.start();
        String origin = "Origin: https://raft.example";

        assertThat(respond("Host: 127.0.0.1:7", origin, "Sec-Fetch-Site: same-origin"))
                .startsWith("HTTP/1.1 204 ");
        assertThat(respond("Host: 127.0.0.1:7", origin))
                .startsWith("HTTP/1.1 403 ")
                .contains("must pass the browser", "Host header");
        assertThat(respond("Host: raft.example", origin, "Sec-Fetch-Site: same-origin"))
                .startsWith("HTTP/1.1 403 ");
        assertThat(respond("Host: 127.0.0.1:7", "Origin: http://127.0.0.1:7", "Sec-Fetch-Site: same-site"))
                .startsWith("HTTP/1.1 403 ");
    }

    @Test
    void shouldEscapeControlCharactersInLog() throws Exception {
        server.start();

        try (LogLines log = LogLines.of(RejectionLog.class)) {
            respond("Host: localhost", "Origin: http://x\u009b31m");

            assertThat(log.warnings())
                    .singleElement()
                    .asString()
                    .contains("\\u009b31m")
                    .doesNotContain("\u009b");
        }
    }
}
