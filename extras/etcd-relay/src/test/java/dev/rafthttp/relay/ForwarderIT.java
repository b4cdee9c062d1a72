package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.fixture.ScriptedOrigin;
import dev.rafthttp.relay.forwarding.Forwarder;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.RawConnection;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import org.eclipse.jetty.server.Response;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the forwarding of non-Raft requests over real sockets. */
class ForwarderIT {
    private final ScriptedOrigin origin = new ScriptedOrigin();
    private final URI frontend = Relays.freeUrl();
    private final Relay relay = new Relay(Relays.options(
            Relays.forwarding("GET:/one", "GET:/two", "GET:/slow", "GET:/again", "HEAD:/version", "POST:/other"),
            Relays.SETTINGS,
            Relays.member(Relays.A, frontend, origin.url())));

    @BeforeEach
    void start() {
        relay.start();
    }

    @AfterEach
    void close() {
        relay.close();
        origin.close();
    }

    private static String lower(String headers) {
        return headers.toLowerCase(Locale.ROOT);
    }

    @Test
    void shouldForwardHeadersUnchanged() {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send("GET /members?x=%2Fy&z HTTP/1.1\nHost: somewhere\nX-Etcd-Cluster-ID: cafe\nX-Twice: 1\n"
                    + "X-Twice: 2\n\n");
            try (RawConnection next = origin.accept()) {
                String headers = next.headers();
                assertThat(headers).startsWith("GET /members?x=%2Fy&z HTTP/1.1\n");
                assertThat(lower(headers).lines().skip(1).filter(line -> !line.startsWith("via: 1.1 rafthttp-")))
                        .hasSize((int) lower(headers).lines().count() - 2)
                        .containsExactlyInAnyOrder(
                                "host: somewhere", "x-etcd-cluster-id: cafe", "x-twice: 1", "x-twice: 2", "");
                next.send("HTTP/1.1 200 OK\nX-Etcd-Cluster-ID: cafe\nDate: then\nContent-Length: 2\n\n[]");
            }
            String response = client.headers();
            assertThat(response).startsWith("HTTP/1.1 200 OK\n");
            assertThat(lower(response).lines().skip(1))
                    .containsExactlyInAnyOrder("x-etcd-cluster-id: cafe", "date: then", "content-length: 2", "");
            assertThat(client.text(2)).isEqualTo("[]");
        }
    }

    @Test
    void shouldReuseConnectionsForSequentialRequests() {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send("GET /version HTTP/1.1\nHost: a\n\n");
            try (RawConnection next = origin.accept()) {
                for (int i = 0; i < 3; i++) {
                    assertThat(next.headers()).startsWith("GET /version ");
                    next.send("HTTP/1.1 200 OK\nContent-Length: 1\n\n" + i);
                    assertThat(client.headers()).startsWith("HTTP/1.1 200");
                    assertThat(client.text(1)).isEqualTo(Integer.toString(i));
                    client.send("GET /version HTTP/1.1\nHost: a\n\n");
                }
            }
        }
    }

    /** After a slow response, etcd would fail every request to promote a learner on that connection. */
    @Test
    void shouldNotReuseConnectionWhenResponseOutlastsEtcdReadTimeout() throws InterruptedException {
        Duration etcdReadTimeout = Duration.ofSeconds(5);
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send("GET /downgrade/enabled HTTP/1.1\nHost: a\n\n");
            try (RawConnection slow = origin.accept()) {
                slow.headers();
                Thread.sleep(etcdReadTimeout.toMillis());
                slow.send("HTTP/1.1 200 OK\nTransfer-Encoding: chunked\n\n5\nfalse\n0\n\n");
                assertThat(client.headers()).startsWith("HTTP/1.1 200");
                assertThat(client.chunks()).asString().isEqualTo("false");

                client.send("POST /members/promote/7 HTTP/1.1\nHost: a\nContent-Length: 0\n\n");

                assertThat(slow.isClosedByPeer()).as("closed instead of reused").isTrue();
            }
            try (RawConnection next = origin.accept()) {
                assertThat(next.headers()).startsWith("POST /members/promote/7 ");
            }
        }
    }

    @Test
    void shouldRespondInOrderWhenRequestsArePipelined() {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send("GET /one HTTP/1.1\nHost: a\n\nGET /two HTTP/1.1\nHost: a\n\n");
            try (RawConnection next = origin.accept()) {
                assertThat(next.headers()).startsWith("GET /one ");
                next.send("HTTP/1.1 200 OK\nContent-Length: 1\n\n1");
                assertThat(next.headers()).startsWith("GET /two ");
                next.send("HTTP/1.1 200 OK\nContent-Length: 1\n\n2");
            }
            client.headers();
            assertThat(client.text(1)).isEqualTo("1");
            client.headers();
            assertThat(client.text(1)).isEqualTo("2");
        }
    }

    /** The frontend must close idle connections, as etcd does. */
    @Test
    void shouldCloseIdleConnectionUnlessRequestIsPending() {
        try (RawConnection waiting = RawConnection.to(frontend);
                RawConnection unused = RawConnection.to(frontend)) {
            waiting.send("GET /slow HTTP/1.1\nHost: a\n\n");
            try (RawConnection slow = origin.accept()) {
                assertThat(slow.headers()).startsWith("GET /slow ");
                unused.send("GET /version HTTP/1.1\nHost: a\n\n");
                try (RawConnection fast = origin.accept()) {
                    fast.headers();
                    fast.send("HTTP/1.1 204 No Content\nX-Etcd-Cluster-ID: cafe\n\n");
                    assertThat(unused.headers()).startsWith("HTTP/1.1 204");
                }

                assertThat(unused.isClosedByPeer()).isTrue();

                slow.send("HTTP/1.1 204 No Content\nX-Etcd-Cluster-ID: cafe\n\n");
                assertThat(waiting.headers()).startsWith("HTTP/1.1 204");
            }
        }
    }

    @Test
    void shouldStripHopByHopHeaders() {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send("GET /members HTTP/1.1\nHost: a\nConnection: keep-alive, X-Mine\nX-Mine: 1\nTE: trailers\n\n");
            try (RawConnection next = origin.accept()) {
                assertThat(lower(next.headers()))
                        .doesNotContain("x-mine")
                        .doesNotContain("\nte:")
                        .containsPattern("\nvia: 1.1 rafthttp-[0-9a-f-]{36}\n")
                        .doesNotContain("forwarded");
                next.send("HTTP/1.1 204 No Content\nKeep-Alive: timeout=5\n\n");
            }
            assertThat(lower(client.headers())).startsWith("http/1.1 204").doesNotContain("keep-alive");
        }
    }

    @Test
    void shouldBufferRequestAndStreamResponse() {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send("POST /other HTTP/1.1\nHost: a\nExpect: 100-continue\nContent-Length: 5\n\n");
            assertThat(client.headers()).startsWith("HTTP/1.1 100 ");
            client.send("abc").send("de");
            try (RawConnection next = origin.accept()) {
                assertThat(lower(next.headers())).contains("content-length: 5").doesNotContain("expect");
                assertThat(next.text(5)).isEqualTo("abcde");

                next.send("HTTP/1.1 200 OK\nTransfer-Encoding: chunked\n\n4\nwxyz\n");
                assertThat(lower(client.headers())).contains("transfer-encoding: chunked");
                assertThat(client.text(7)).isEqualTo("4\nwxyz");
                next.send("0\n\n");
                assertThat(client.chunks()).isEmpty();
            }
        }
    }

    /** The client writes the entire request before it reads the response. */
    @Test
    void shouldRespond413WhenClientWritesEntireBodyFirst() {
        byte[] body = new byte[32 << 20];
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send("POST /other HTTP/1.1\nHost: a\nContent-Length: " + body.length + "\n\n")
                    .send(body);

            assertThat(client.headers()).startsWith("HTTP/1.1 413 ").contains("Connection: close\n");
        }
    }

    @Test
    void shouldOmitBodyForHeadRequest() {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send("HEAD /version HTTP/1.1\nHost: a\n\n");
            try (RawConnection next = origin.accept()) {
                assertThat(next.headers()).startsWith("HEAD /version ");
                next.send("HTTP/1.1 200 OK\nContent-Length: 44\n\n");
                assertThat(lower(client.headers())).contains("content-length: 44");
                client.send("GET /again HTTP/1.1\nHost: a\n\n");
                assertThat(next.headers()).startsWith("GET /again ");
            }
        }
    }

    @Test
    void shouldForwardLargeResponseBody() {
        byte[] body = new byte[5_000_000];
        for (int i = 0; i < body.length; i++) {
            body[i] = (byte) (i * 31 >>> 3);
        }
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send("GET /members HTTP/1.1\nHost: a\n\n");
            try (RawConnection next = origin.accept()) {
                next.headers();
                next.send("HTTP/1.1 200 OK\nContent-Length: " + body.length + "\n\n");
                CompletableFuture<Void> written = CompletableFuture.runAsync(() -> next.send(body));
                client.headers();
                assertThat(client.bytes(body.length)).isEqualTo(body);
                written.join();
            }
        }
    }

    @Test
    void shouldCloseConnectionWhenNextHopIsDown() {
        origin.close();
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send("GET /raft/probing HTTP/1.1\nHost: a\n\n");
            assertThat(client.isClosedByPeer()).isTrue();
        }
    }

    /** With the default election timeout, etcd's dial timeout is 2 s. */
    @Test
    void shouldUseLongerConnectTimeoutThanEtcd() throws IOException {
        origin.fillBacklog();
        long startNanos = System.nanoTime();

        try (RawConnection client = RawConnection.to(frontend)) {
            client.send("GET /members HTTP/1.1\nHost: a\n\n");

            assertThat(client.isClosedByPeer()).isTrue();
        }
        assertThat(Duration.ofNanos(System.nanoTime() - startNanos)).isGreaterThan(Duration.ofSeconds(2));
    }

    @Test
    void shouldCloseConnectionWhenNextHopClosesWithoutResponse() {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send("GET /version HTTP/1.1\nHost: a\n\n");
            try (RawConnection next = origin.accept()) {
                next.headers();
            }
            assertThat(client.isClosedByPeer()).isTrue();
        }
    }

    @Test
    void shouldAbortResponseWhenNextHopDisconnectsMidBody() {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send("GET /members HTTP/1.1\nHost: a\n\n");
            try (RawConnection next = origin.accept()) {
                next.headers();
                next.send("HTTP/1.1 200 OK\nTransfer-Encoding: chunked\n\n3\nabc\n");
                client.headers();
                assertThat(client.text(6)).isEqualTo("3\nabc");
            }
            assertThat(client.rest()).as("truncated response").doesNotContain("0\r\n");
        }
    }

    @Test
    void shouldNotForwardRequestWhenBodyIsTruncated() {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send("POST /other HTTP/1.1\nHost: a\nContent-Length: 10\n\nabc")
                    .endOutput();
            assertThat(client.isClosedByPeer()).isTrue();
        }
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send("GET /version HTTP/1.1\nHost: a\n\n");
            try (RawConnection next = origin.accept()) {
                assertThat(next.headers()).startsWith("GET /version ");
            }
        }
    }

    @Test
    void shouldNotWarnPerRequestWhenNextHopIsDown() {
        origin.close();
        try (LogLines log = LogLines.of(Forwarder.class);
                LogLines jetty = LogLines.of(Response.class)) {
            for (int i = 0; i < 20; i++) {
                try (RawConnection client = RawConnection.to(frontend)) {
                    client.send("GET /version HTTP/1.1\nHost: a\n\n");
                    assertThat(client.rest()).isEmpty();
                }
            }

            assertThat(log.warnings()).isEmpty();
            assertThat(jetty.all()).isEmpty();
        }
    }

    @Test
    void shouldUseNewNextHopWhenMemberMoves() {
        origin.close();
        try (ScriptedOrigin moved = new ScriptedOrigin();
                RawConnection client = RawConnection.to(frontend)) {
            relay.membership().put(Relays.member(Relays.A, frontend, moved.url()));
            client.send("GET /version HTTP/1.1\nHost: a\n\n");
            try (RawConnection next = moved.accept()) {
                assertThat(next.headers()).startsWith("GET /version ");
                next.send("HTTP/1.1 200 OK\nContent-Length: 0\n\n");
            }
            assertThat(client.headers()).startsWith("HTTP/1.1 200");
        }
    }
}
