package dev.rafthttp.bench.writes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** With a server in the place of the store. */
class HttpWriterTest {
    private static final int SIZE = 100;

    /** The paths that were written to, in their order. */
    private final List<String> written = new ArrayList<>();

    private HttpServer server;
    private int status = 200;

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
    void shouldWriteAgainOnTheSameConnectionWhenTheStoreHasResponded() throws Exception {
        try (HttpWriter writer = writer()) {
            Histogram latencies = WriteLatencies.measure(List.of(writer), TimeUnit.MILLISECONDS.toNanos(20));

            assertThat(latencies.getTotalCount()).isEqualTo(written.size()).isPositive();
            assertThat(written).containsOnly("PUT /kv/one");
        }
    }

    @Test
    void shouldFailWithTheResponseWhenTheStoreRefuses() throws Exception {
        status = 503;
        try (HttpWriter writer = writer()) {
            assertThatThrownBy(writer::write).isInstanceOf(IOException.class).hasMessageContaining("503");
        }
    }
}
