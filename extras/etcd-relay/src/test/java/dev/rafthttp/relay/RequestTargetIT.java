package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.fixture.RespondingOrigin;
import dev.rafthttp.testkit.RawConnection;
import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests which request lines are forwarded to the next hop. Each test checks many request lines, because starting a
 * relay is slow.
 */
class RequestTargetIT {
    private static final byte[] MESSAGE = Relays.heartbeatOfB();

    private final RespondingOrigin origin = new RespondingOrigin();
    private final URI frontend = Relays.freeUrl();
    private final Relay relay = new Relay(Relays.options(
            Relays.forwarding("GET:/debug/*"),
            Relays.SETTINGS,
            Relays.member(Relays.A, frontend, origin.url()),
            Relays.member(Relays.B, Relays.freeUrl(), Relays.freeUrl())));

    @BeforeEach
    void start() {
        relay.start();
    }

    @AfterEach
    void close() {
        relay.close();
        origin.close();
    }

    /** Returns the raw response, after asserting that it does not disclose the next hop. */
    private String responseTo(String headers, byte[] body) {
        try (RawConnection client = RawConnection.to(frontend)) {
            String response = client.send(headers.replace("\n\n", "\nConnection: close\n\n"))
                    .send(body)
                    .rest();
            assertThat(response)
                    .as(headers)
                    .doesNotContain(
                            origin.url().getHost(),
                            Integer.toString(origin.url().getPort()));
            return response;
        }
    }

    private String responseTo(String line) {
        byte[] body = line.contains("snapshot") ? Relays.snapshotHeader() : MESSAGE;
        return responseTo(Relays.headersOfB(line, body.length), body);
    }

    private void assertRejected(String status, String... lines) {
        for (String line : lines) {
            assertThat(responseTo(line)).as(line).containsPattern("^HTTP/1.1 " + status + " ");
        }
        assertThat(origin.forwarded()).isEmpty();
    }

    @Test
    void shouldRejectNonCanonicalTargets() {
        assertRejected(
                "40[04]",
                "POST /raft/snapshot\u00ff",
                "POST /raft\u00ff",
                "POST /raft?\u00ff",
                "GET /debug/\u00c3\u00a4",
                "POST /raft\u007f",
                "POST /%72aft",
                "POST /raft%2fsnapshot",
                "POST /raft%3f",
                "POST /raft?%zz",
                "GET /debug/%2e%2e/raft/stream/message/b",
                "GET /debug/../raft/stream/message/b",
                "POST /members/promote/../../raft",
                "POST /./raft",
                "POST /raft/.",
                "POST //raft",
                "POST //a/raft",
                "POST /raft//snapshot",
                "POST /raft;a",
                "POST /raft/snapshot;a=b",
                "POST /members/promote/1;a",
                "POST /raft#a",
                "GET /version#a",
                "POST raft",
                "POST *",
                "OPTIONS *",
                "CONNECT a:1");
    }

    @Test
    void shouldSuggestApiAddressWhenFrontendReceivesApiRequest() {
        assertThat(responseTo("GET /v1/status")).startsWith("HTTP/1.1 404 ").contains("--listen-node");
    }

    @Test
    void shouldRespond404WhenPathIsUnknown() {
        assertRejected(
                "404",
                "GET /",
                "GET /metrics",
                "POST /v3/kv/put",
                "POST /raft/",
                "POST /RAFT",
                "POST /raft/snapshot/a",
                "GET /debug",
                "POST /debug/a");
    }

    @Test
    void shouldRespond405WhenMethodIsNotAllowed() {
        assertRejected(
                "405",
                "post /raft",
                "Post /raft/snapshot",
                "get /version",
                "GET /raft",
                "PUT /raft/snapshot",
                "DELETE /members",
                "GET /leases",
                "POST /raft/probing",
                "POST /raft/stream/message/b");
        assertThat(responseTo("DELETE /members")).contains("Allow: GET\r\n");
    }

    @Test
    void shouldForwardAllowedTargetsUnchanged() {
        List<String> lines = List.of(
                "POST /raft",
                "POST /raft/snapshot",
                "GET /raft/probing",
                "GET /version",
                "GET /members",
                "GET /members/hashkv",
                "POST /members/promote/8e9e05c52164694d",
                "GET /downgrade/enabled",
                "POST /leases",
                "POST /leases/internal",
                "GET /debug/pprof/heap?debug=1");

        lines.forEach(line -> assertThat(responseTo(line)).as(line).startsWith("HTTP/1.1 204 "));

        assertThat(origin.forwarded()).isEqualTo(lines);
    }

    @Test
    void shouldNotDiscloseNextHopInErrorResponses() {
        byte[] none = {};
        for (String line :
                List.of("GET /version?a|b", "GET /version{", "GET /%", "GET /a b", "GET /" + "a".repeat(9000))) {
            assertThat(responseTo(line + " HTTP/1.1\nHost: a\n\n", none)).startsWith("HTTP/1.1 4");
        }
        // Retry on 503, because a dial may time out under load.
        await().untilAsserted(() ->
                assertThat(responseTo(Relays.streamRequest(), none)).startsWith("HTTP/1.1 502 "));
        origin.close();
        assertThat(responseTo(Relays.streamRequest(), none)).startsWith("HTTP/1.1 503 ");
        assertThat(responseTo("GET /version HTTP/1.1\nHost: a\n\n", none)).isEmpty();
    }
}
