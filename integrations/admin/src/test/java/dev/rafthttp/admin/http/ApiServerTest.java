package dev.rafthttp.admin.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.admin.config.ApiHost;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.internal.jetty.FallbackPool;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.RawConnection;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests unhandled requests and graceful shutdown. */
class ApiServerTest {
    @ParameterizedTest
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows has no POSIX permissions")
    @CsvSource({"600, rw-------", "660, rw-rw----", "666, rw-rw-rw-", "741, rwxr----x"})
    void shouldCreateUnixSocketWithGivenMode(String mode, String expected, @TempDir Path directory) throws IOException {
        Path socket = directory.resolve("s");
        ApiSettings settings = new ApiSettings(
                ApiHost.PROGRAM,
                URI.create("unix:" + socket),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Integer.parseInt(mode, 8),
                List.of());

        try (ApiServer server = new ApiServer(settings, new Handler.Sequence(), 8, new FallbackPool("api"))) {
            server.start();

            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(socket)))
                    .isEqualTo(expected);
        }
    }

    private static final int BODY_BYTES = 16 << 20;

    private final URI url = FreeUrls.next();
    private final CountDownLatch requestReceived = new CountDownLatch(1);

    /** Rejects every request without reading its body. */
    private final class RejectingHandler extends Handler.Abstract {
        @Override
        public boolean handle(Request request, Response response, Callback callback) {
            Rejections.reject(request, response, callback, HttpStatus.SERVICE_UNAVAILABLE_503, "closing");
            requestReceived.countDown();
            return true;
        }
    }

    private RawConnection post() throws Exception {
        RawConnection client = RawConnection.to(url)
                .send("PUT /v1/faults HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + BODY_BYTES + "\r\n\r\n");
        assertThat(requestReceived.await(20, TimeUnit.SECONDS)).isTrue();
        return client;
    }

    @Test
    void shouldDeliverResponseWhenClosedDuringUpload() throws Exception {
        ApiServer server = new ApiServer(url, new RejectingHandler(), Duration.ofSeconds(60));
        server.start();
        try (RawConnection client = post()) {
            CompletableFuture<Void> closed = CompletableFuture.runAsync(server::close);

            for (int sent = 0; sent < BODY_BYTES; sent += 1 << 20) {
                // close() must wait until the body is complete.
                assertThat(closed).isNotDone();
                client.send(new byte[1 << 20]);
            }

            assertThat(client.readToEof()).startsWith("HTTP/1.1 503 ").contains("\"error\": \"closing\"");
            closed.get(60, TimeUnit.SECONDS);
        }
    }

    @Test
    void shouldExplainErrorWhenPeerDialsApiPort() throws Exception {
        try (ApiServer server = new ApiServer(url, new Handler.Sequence(), Duration.ofMillis(100))) {
            server.start();
            assertThat(RawConnection.exchange(url, "POST /raft/stream/message HTTP/1.0\r\nHost: localhost\r\n\r\n"))
                    .startsWith("HTTP/1.1 404 ")
                    .contains("this port serves the HTTP API");
        }
    }

    @Test
    void shouldCloseWhenClientStallsMidBody() throws Exception {
        ApiServer server = new ApiServer(url, new RejectingHandler(), Duration.ofMillis(100));
        server.start();
        try (RawConnection client = post()) {
            CompletableFuture.runAsync(server::close).get(60, TimeUnit.SECONDS);

            // Times out unless the server has closed the connection.
            client.rest();
        }
    }
}
