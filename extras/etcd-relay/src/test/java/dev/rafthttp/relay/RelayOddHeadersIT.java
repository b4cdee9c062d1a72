package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import dev.rafthttp.admin.fixture.OddHeaders;
import dev.rafthttp.relay.fixture.Relays;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that malformed headers never cause a 5xx response from the API or a frontend. */
@Tag("stress")
class RelayOddHeadersIT {
    /** Without these headers, a post is rejected before its other headers are parsed. */
    private static final String CLUSTER_HEADERS = "\nX-Etcd-Cluster-ID: cafe\nX-Server-Version: 3.6.0";

    private final URI frontend = Relays.freeUrl();
    private HttpServer member;
    private Relay relay;
    private URI node;

    @BeforeEach
    void start() throws IOException {
        member = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        member.createContext("/", exchange -> {
            exchange.getResponseHeaders().set("X-Etcd-Cluster-ID", "cafe");
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        member.start();
        RelayOptions options = Relays.options(Relays.member(
                Relays.A,
                frontend,
                URI.create("http://127.0.0.1:" + member.getAddress().getPort())));
        node = options.api().listen();
        relay = new Relay(options);
        relay.start();
    }

    @AfterEach
    void close() {
        relay.close();
        member.stop(0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"GET /v1/status", "GET /v1/events", "GET /v1/tap", "PUT /v1/members/c"})
    void shouldNotRespond5xxWhenApiHeaderIsMalformed(String request) throws Exception {
        assertThat(OddHeaders.findServerErrors(node, request)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "GET /version",
                "POST /raft",
                "POST /raft/snapshot",
                "GET /raft/stream/message/b",
                "POST /raft" + CLUSTER_HEADERS,
                "POST /raft/snapshot" + CLUSTER_HEADERS
            })
    void shouldNotRespond5xxWhenFrontendHeaderIsMalformed(String request) throws Exception {
        assertThat(OddHeaders.findServerErrors(frontend, request)).isEmpty();
    }
}
