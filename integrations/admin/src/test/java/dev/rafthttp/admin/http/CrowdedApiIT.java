package dev.rafthttp.admin.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.RawConnection;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the API's connection and reader limits. */
class CrowdedApiIT {
    private static final int CONNECTIONS = 16;
    private static final int READERS = 2;

    private final URI url = FreeUrls.next();
    private final HttpClient http = HttpClient.newHttpClient();
    private final List<RawConnection> sockets = new ArrayList<>();
    private ApiServer server;

    /** For requests to {@code /last}, sends the response headers but never completes the response. */
    private static final class StreamingHandler extends Handler.Abstract {
        @Override
        public boolean handle(Request request, Response response, Callback callback) {
            if (Request.getPathInContext(request).equals("/last")) {
                response.write(false, null, Callback.NOOP);
            } else {
                Json.respond(response, callback, 200, Map.of("ok", true));
            }
            return true;
        }
    }

    @BeforeEach
    void start() {
        server = new ApiServer(
                ApiSettings.plain(url),
                new ReaderLimit(READERS, new StreamingHandler(), "/last"),
                CONNECTIONS,
                ServiceThreads.named("api"));
        server.start();
    }

    @AfterEach
    void close() throws IOException {
        sockets.forEach(RawConnection::close);
        server.close();
    }

    private void open(int connections, String request) throws IOException {
        for (int i = 0; i < connections; i++) {
            RawConnection socket = RawConnection.to(url);
            sockets.add(socket);
            socket.send(request);
        }
    }

    private HttpResponse<String> get(String path) throws IOException, InterruptedException {
        return http.send(HttpRequest.newBuilder(url.resolve(path)).build(), BodyHandlers.ofString());
    }

    @Test
    void shouldRespondWhenStalledConnectionsExceedLimit() throws Exception {
        open(20 * CONNECTIONS, "GET / HT");

        assertThat(get("/").statusCode()).isEqualTo(200);
    }

    @Test
    void shouldRejectReadersAboveLimit() throws Exception {
        open(READERS, "GET /last HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
        for (RawConnection reader : sockets) {
            assertThat(reader.headers()).startsWith("HTTP/1.1 ");
        }

        HttpResponse<String> rejected = get("/last");

        assertThat(rejected.statusCode()).isEqualTo(503);
        assertThat(rejected.body()).contains("too many concurrent requests for /last (limit 2)");
        assertThat(get("/").statusCode()).isEqualTo(200);
    }

    @Test
    void shouldNotEvictAuthenticatedConnectionForHealthChecks() throws Exception {
        String request = "GET /status HTTP/1.1\r\nHost: localhost\r\n";
        open(1, request + "\r\n");
        RawConnection user = sockets.get(0);
        assertThat(user.headers()).startsWith("HTTP/1.1 ");

        for (int i = 1; i <= 2 * CONNECTIONS; i++) {
            open(1, "GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n");
            assertThat(sockets.get(i).headers()).startsWith("HTTP/1.1 ");
        }

        user.send(request + "Connection: close\r\n\r\n");
        assertThat(user.readToEof()).contains("HTTP/1.1 200 ");
    }
}
