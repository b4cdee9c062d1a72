package dev.rafthttp.admin.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.admin.config.TokenFile;
import dev.rafthttp.testkit.FreeUrls;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how the dashboard files are served. Rendering is covered by tests/browser. */
class DashboardFilesTest {
    private static final Pattern OWN_FILE = Pattern.compile("(?:src|href)=\"(dashboard/[^\"]+)\"");
    private static final Pattern IMPORT = Pattern.compile("from \"\\.(/[^\"]+)\"");

    private final URI url = FreeUrls.next();
    private final HttpClient http = HttpClient.newHttpClient();

    @TempDir
    Path directory;

    private final Handler api = new Handler.Abstract() {
        @Override
        public boolean handle(Request request, Response response, Callback callback) {
            response.setStatus(299);
            callback.succeeded();
            return true;
        }
    };

    private HttpResponse<String> request(String method, String path) throws IOException, InterruptedException {
        return http.send(
                HttpRequest.newBuilder(url.resolve(path))
                        .method(method, BodyPublishers.noBody())
                        .build(),
                BodyHandlers.ofString());
    }

    private static List<String> paths(Pattern pattern, String text) {
        return pattern.matcher(text)
                .results()
                .map((MatchResult found) -> found.group(1))
                .toList();
    }

    @Test
    void shouldServeAllDashboardAssets() throws Exception {
        try (ApiServer server = new ApiServer(url, Optional.empty(), Optional.empty(), api)) {
            server.start();

            HttpResponse<String> dashboard = request("GET", "/");

            assertThat(dashboard.headers().firstValue("Content-Type")).contains("text/html; charset=utf-8");
            assertThat(dashboard.headers().firstValue("Content-Security-Policy"))
                    .hasValueSatisfying(
                            policy -> assertThat(policy).startsWith("default-src 'none'; script-src 'self';"));
            assertThat(dashboard.body()).contains("name=\"token\" content=\"none\"");
            assertThat(paths(OWN_FILE, dashboard.body()))
                    .hasSizeGreaterThan(4)
                    .allSatisfy(path -> assertThat(request("GET", "/" + path).statusCode())
                            .as(path)
                            .isEqualTo(200));
            assertThat(paths(IMPORT, request("GET", "/dashboard/dashboard.js").body()))
                    .hasSizeGreaterThan(4)
                    .allSatisfy(script -> assertThat(
                                    request("GET", "/dashboard" + script).statusCode())
                            .as(script)
                            .isEqualTo(200));
            assertThat(request("HEAD", "/").body()).isEmpty();
            assertThat(request("POST", "/").statusCode()).isEqualTo(405);
        }
    }

    @Test
    void shouldDelegateOtherPathsToApi() throws Exception {
        try (ApiServer server = new ApiServer(url, Optional.empty(), Optional.empty(), api)) {
            server.start();

            for (String path :
                    List.of("/dashboard/", "/dashboard/Main.class", "/dashboard/..%2f..%2fMain.class", "/index.html")) {
                assertThat(request("GET", path).statusCode()).as(path).isIn(299, 400);
            }
        }
    }

    @Test
    void shouldServeDashboardWithoutTokenWhenApiRequiresToken() throws Exception {
        TokenFile token = TokenFile.read(Files.writeString(directory.resolve("token"), "s3cret"));
        try (ApiServer server = new ApiServer(url, Optional.of(token), Optional.empty(), api)) {
            server.start();

            assertThat(request("GET", "/").body())
                    .contains("name=\"token\" content=\"needed\"")
                    .doesNotContain("s3cret");
            assertThat(request("GET", "/dashboard/dashboard.js").statusCode()).isEqualTo(200);
            assertThat(request("GET", "/v1/status").statusCode()).isEqualTo(401);
        }
    }
}
