package dev.rafthttp.internal.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.testkit.RawConnection;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.concurrent.CompletableFuture;
import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.ArrayByteBufferPool;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Server;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MalformedRequestGuardTest {
    private static final int INPUT_BUFFER_BYTES = 64 << 10;

    private final ArrayByteBufferPool.Tracking buffers = new ArrayByteBufferPool.Tracking();
    private final PausingPool responders = new PausingPool();
    private final Server server = new Server(responders, null, buffers);
    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    private FairConnector connector;

    @BeforeEach
    void start() throws Exception {
        HttpConfiguration http = new HttpConfiguration();
        http.setInputBufferSize(INPUT_BUFFER_BYTES);
        http.addCustomizer((request, responseHeaders) -> {
            if (request.getHeaders().contains("Rejected")) {
                throw new HttpException.RuntimeException(HttpStatus.FORBIDDEN_403);
            }
            return request;
        });
        connector = new FairConnector(
                server,
                server.getThreadPool(),
                new UnauthenticatedExecutor(server.getThreadPool()),
                MemberAddresses.none(),
                new HttpConnectionFactory(http));
        connector.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        connector.addEventListener(new Connection.Listener() {
            @Override
            public void onClosed(Connection connection) {
                closed.complete(null);
            }
        });
        server.addConnector(connector);
        server.start();
    }

    @AfterEach
    void stop() throws Exception {
        responders.resumed.complete(null);
        server.stop();
    }

    @ParameterizedTest
    @CsvSource({
        "GET / HTTP/1.1, Expect: unknown, 417",
        "GET / HTTP/1.1, Content-Length: none, 400",
        "PUT / HTTP/1.1, no header, 400",
        "GET / HTTP/9.9, Accept: */*, 505"
    })
    void shouldNotReleaseInputBufferEarlyWhenRequestIsMalformed(String line, String header, int status)
            throws IOException {
        responders.pausesNext.set(true);

        String response = exchange(line + "\r\nHost: localhost\r\n" + header + "\r\n\r\n");
        await().until(closed::isDone);

        assertThat(response).startsWith("HTTP/1.1 " + status);
        assertThat(buffers.getLeaks())
                .as("the buffers in use while the reader is paused")
                .anyMatch(buffer -> buffer.capacity() == INPUT_BUFFER_BYTES);
        responders.resumed.complete(null);
        await().until(() -> buffers.getLeaks().isEmpty());
    }

    @Test
    void shouldKeepConnectionWhenWellFormedRequestFails() throws IOException {
        String responses = exchange("GET /missing HTTP/1.1\r\nHost: localhost\r\n\r\n"
                + "GET /missing HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");

        assertThat(responses).containsSubsequence("HTTP/1.1 404", "HTTP/1.1 404");
    }

    @Test
    void shouldReleaseInputBufferWhenCustomizerRejectsRequest() throws IOException {
        String response =
                exchange("PUT / HTTP/1.1\r\nHost: localhost\r\nRejected: yes\r\nConnection: close\r\nContent-Length:"
                        + " 1\r\n\r\nx");

        assertThat(response).startsWith("HTTP/1.1 403");
        await().until(() -> buffers.getLeaks().isEmpty());
    }

    private String exchange(String requests) throws IOException {
        return RawConnection.exchange(URI.create("http://127.0.0.1:" + connector.getLocalPort()), requests);
    }
}
