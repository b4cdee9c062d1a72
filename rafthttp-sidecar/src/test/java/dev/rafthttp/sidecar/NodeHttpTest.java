package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.sidecar.fixture.SidecarPair;
import dev.rafthttp.testkit.RawConnection;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests behavior common to all node API paths: methods, media types, errors and ID formats. */
class NodeHttpTest extends SidecarPair {
    private static final String JSON = "application/json";
    private static final byte[] RATE = "{\"bytesPerSecond\":0}".getBytes(StandardCharsets.UTF_8);

    private URI at(String path) {
        return nodeA.resolve(path);
    }

    private HttpResponse<String> request(String method, String path, byte[] body, String... headers) throws Exception {
        HttpRequest.Builder request = HttpRequest.newBuilder(at(path))
                .timeout(TIMEOUT)
                .method(method, body.length == 0 ? BodyPublishers.noBody() : BodyPublishers.ofByteArray(body));
        if (headers.length > 0) {
            request.headers(headers);
        }
        return http.send(request.build(), BodyHandlers.ofString());
    }

    @Test
    void shouldReturn405WithAllowHeaderForUnsupportedMethod() throws Exception {
        start(optionsOfA());
        Map<String, String> paths = Map.of(
                "/v1/session", "GET",
                "/v1/events", "GET, HEAD",
                "/v1/tap", "GET, HEAD",
                "/v1/snapshot-rate", "GET, HEAD, PUT",
                "/v1/status", "GET, HEAD",
                "/healthz", "GET, HEAD",
                "/readyz", "GET, HEAD");
        for (Map.Entry<String, String> path : paths.entrySet()) {
            for (String method : List.of("GET", "HEAD", "POST", "PUT", "DELETE", "PATCH", "OPTIONS", "TRACE")) {
                if (!List.of(path.getValue().split(", ")).contains(method)) {
                    HttpResponse<String> response = request(method, path.getKey(), new byte[0]);

                    assertThat(response.statusCode())
                            .as("%s %s", method, path.getKey())
                            .isEqualTo(405);
                    assertThat(response.headers().firstValue("Allow"))
                            .as("%s %s", method, path.getKey())
                            .hasValue(path.getValue());
                }
            }
        }
    }

    @Test
    void shouldServeHeadWithoutAttachingNode() throws Exception {
        start(optionsOfA());
        for (String path : List.of("/v1/events", "/v1/tap", "/v1/status")) {
            HttpResponse<String> response = request("HEAD", path, new byte[0]);

            assertThat(response.statusCode()).as(path).isEqualTo(200);
            assertThat(response.headers().firstValue("Content-Type")).as(path).isPresent();
            assertThat(response.body()).as(path).isEmpty();
        }
        assertThat(request("GET", "/readyz", new byte[0]).statusCode()).isEqualTo(503);
        assertThat(request("HEAD", "/readyz", new byte[0]).statusCode()).isEqualTo(503);
    }

    @Test
    void shouldRejectUnsupportedContentTypeOrEncoding() throws Exception {
        start(optionsOfA());
        assertThat(request("PUT", "/v1/snapshot-rate", RATE, "Content-Type", "application/x-www-form-urlencoded")
                        .body())
                .contains("application/x-www-form-urlencoded: expected application/json");
        assertThat(request("PUT", "/v1/snapshot-rate", RATE, "Content-Type", "application/JSON; charset=UTF-8")
                        .statusCode())
                .isEqualTo(200);
        assertThat(request("PUT", "/v1/snapshot-rate", RATE, "Content-Type", "application/json;charset=utf-16")
                        .statusCode())
                .isEqualTo(415);
        HttpResponse<String> compressed =
                request("PUT", "/v1/snapshot-rate", RATE, "Content-Type", JSON, "Content-Encoding", "gzip");
        assertThat(compressed.statusCode()).isEqualTo(415);
        assertThat(compressed.body()).contains("Content-Encoding", "gzip");
        assertThat(request("PUT", "/v1/snapshot-rate", RATE, "Content-Type", JSON, "Content-Encoding", "identity")
                        .statusCode())
                .isEqualTo(200);
    }

    @Test
    void shouldNegotiateContentTypeByQuality() throws Exception {
        start(optionsOfA());
        Map<String, String> tap = Map.of(
                "APPLICATION/JSON", JSON,
                "application/json;q=0, */*", "text/plain",
                "application/*", JSON,
                "text/plain;q=0.5, application/json;q=0.7", JSON,
                "text/*;q=0.5, application/json;q=0.2", "text/plain",
                "*/*", "text/plain",
                "text/html,application/xhtml+xml,*/*;q=0.8", "text/plain");
        for (Map.Entry<String, String> accept : tap.entrySet()) {
            HttpResponse<String> response = request("HEAD", "/v1/tap", new byte[0], "Accept", accept.getKey());
            assertThat(response.headers().firstValue("Content-Type").orElse(""))
                    .as(accept.getKey())
                    .startsWith(accept.getValue());
        }
        assertThat(request("GET", "/v1/tap", new byte[0], "Accept", "text/html").statusCode())
                .isEqualTo(406);
        assertThat(request("GET", "/v1/tap", new byte[0], "Accept", "application/json;q=0")
                        .body())
                .contains("q=0")
                .contains("supported types: text/plain");
    }

    @Test
    void shouldHideParserDetailsWhenJsonIsInvalid() throws Exception {
        start(optionsOfA());

        HttpResponse<String> response = request(
                "PUT", "/v1/snapshot-rate", "{\"urls\":]".getBytes(StandardCharsets.UTF_8), "Content-Type", JSON);

        assertThat(response.statusCode()).isEqualTo(400);
        assertThat(response.body())
                .contains("malformed JSON")
                .contains("expected ")
                .doesNotContain("gson");
    }

    /** Some clients write the entire request before they read the response. */
    @Test
    void shouldReturn413WhenPutBodyIsTooLarge() throws Exception {
        start(optionsOfA());
        try (RawConnection client = RawConnection.to(nodeA)) {
            client.readTimeout(TIMEOUT);

            int length = 20 << 20;
            client.send("PUT /v1/snapshot-rate HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + length + "\r\n\r\n");
            client.send(new byte[length]);

            assertThat(client.readToEof()).startsWith("HTTP/1.1 413");
        }
    }

    @Test
    void shouldRejectNonCanonicalIds() throws Exception {
        start(optionsOfA());
        for (String id : List.of("0", "0b", "B", "00000000000000000b", "-1")) {
            assertThat(request("GET", "/v1/tap?from=" + id, new byte[0]).statusCode())
                    .as(id)
                    .isEqualTo(400);
        }
    }
}
