package dev.rafthttp.bench.writes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the writer against a fake store. */
class HttpWriterTest {
    private static final int SIZE = 100;

    /** The received requests, in order. */
    private final List<String> written = new CopyOnWriteArrayList<>();

    private HttpServer server;
    private volatile int status = 200;

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", request -> {
            byte[] body = request.getRequestBody().readAllBytes();
            written.add(request.getRequestMethod() + " " + request.getRequestURI());
            request.sendResponseHeaders(status, body.length);
            request.getResponseBody().write(body);
            request.close();
        });
        server.start();
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    private HttpWriter writer() throws IOException {
        return new HttpWriter(
                URI.create("http://127.0.0.1:" + server.getAddress().getPort()), "one", SIZE);
    }

    @Test
    void shouldSupportConsecutiveWrites() throws Exception {
        try (HttpWriter writer = writer()) {
            writer.write();
            writer.write();

            assertThat(written).containsExactly("PUT /kv/one", "PUT /kv/one");
        }
    }

    @Test
    void shouldRecoverAfterRejectedWrite() throws Exception {
        status = 503;
        try (HttpWriter writer = writer()) {
            assertThatThrownBy(writer::write).isInstanceOf(IOException.class).hasMessageContaining("503");

            status = 200;
            writer.write();
            assertThat(written).hasSize(2);
        }
    }
}
