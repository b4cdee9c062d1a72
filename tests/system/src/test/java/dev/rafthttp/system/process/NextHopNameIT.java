package dev.rafthttp.system.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Jvm;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a relay whose target host name stops resolving after the first lookup. */
class NextHopNameIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final URI frontend = Relays.freeUrl();
    private final HttpClient http = HttpClient.newHttpClient();
    private HttpServer member;
    private ChildProcess relay;

    @TempDir
    private Path directory;

    @BeforeEach
    void start() throws IOException {
        member = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        member.createContext("/", exchange -> {
            // Force a new connection for each request.
            exchange.getResponseHeaders().add("Connection", "close");
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        member.start();
        Path hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.1 member.example\n");
        URI node = Relays.freeUrl();
        relay = Jvm.rafthttp(
                        List.of("-Djdk.net.hosts.file=" + hosts),
                        List.of(
                                "relay",
                                "--follow-members=false",
                                "--initial-cluster=a=" + frontend,
                                "--targets=a=http://member.example:"
                                        + member.getAddress().getPort(),
                                "--listen-node=" + node,
                                "--state-dir=" + directory.resolve("state"),
                                "--log-level=debug"))
                .start(directory.resolve("log"));
        relay.awaitHealthy(node);
    }

    @AfterEach
    void close() {
        relay.close();
        member.stop(0);
    }

    private int status() throws IOException, InterruptedException {
        HttpRequest version = HttpRequest.newBuilder(frontend.resolve("/version"))
                .timeout(TIMEOUT)
                .build();
        return http.send(version, BodyHandlers.discarding()).statusCode();
    }

    @Test
    void shouldUseLastKnownAddressWhenDnsLookupFails() throws Exception {
        assertThat(status()).isEqualTo(204);

        Files.delete(directory.resolve("hosts"));

        // Keep sending requests, because the JVM caches the successful lookup for one second.
        await().atMost(TIMEOUT).until(() -> {
            assertThat(status()).isEqualTo(204);
            return relay.output().contains("DNS lookup of member.example failed; using cached addresses");
        });
    }
}
