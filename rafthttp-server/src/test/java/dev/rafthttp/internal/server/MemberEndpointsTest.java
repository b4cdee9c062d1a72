package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.server.DialingPeer.Request;
import dev.rafthttp.internal.server.DialingPeer.Response;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that the non-Raft peer endpoints match etcd's responses byte for byte. */
class MemberEndpointsTest {
    private static final Pattern HEALTH = Pattern.compile("\\{\"OK\":true,\"Now\":\"([^\"]+)\"}\n");

    private final ReceivingMember member = new ReceivingMember();

    @AfterEach
    void close() {
        member.close();
    }

    @Test
    void shouldReportHealthAndTime() throws Exception {
        Response response = DialingPeer.exchange(member, new Request("GET", Protocol.PROBING_PATH), new byte[0]);

        assertThat(response.status()).isEqualTo(200);
        assertThat(response.header("Content-Type")).isEqualTo("application/json");
        Matcher health = HEALTH.matcher(response.body());
        assertThat(health.matches()).as(response.body()).isTrue();
        assertThat(Duration.between(Instant.parse(health.group(1)), Instant.now())
                        .abs())
                .isLessThan(Duration.ofMinutes(1));
    }

    @Test
    void shouldRespondToAnonymousProbeBeforeStart() throws Exception {
        member.running = false;

        Request bare = new Request("GET", Protocol.PROBING_PATH)
                .without(Protocol.CLUSTER_ID)
                .without(Protocol.SERVER_VERSION);

        assertThat(DialingPeer.exchange(member, bare, new byte[0]).status()).isEqualTo(200);
    }

    private Response get(String path) throws Exception {
        return DialingPeer.exchange(member, new Request("GET", path), new byte[0]);
    }

    @Test
    void shouldReportVersion() throws Exception {
        Response response = get("/version");

        assertThat(response.status()).isEqualTo(200);
        assertThat(response.header("Content-Type")).isEqualTo("application/json");
        assertThat(response.body())
                .isEqualTo("{\"etcdserver\":\"3.6.0\",\"etcdcluster\":\"3.0.0\",\"storage\":\"unknown\"}");
    }

    @Test
    void shouldListMembersSortedById() throws Exception {
        member.addPeer(MemberId.parse("bf6e0f83ce820b52"));

        Response response = get("/members");

        assertThat(response.status()).isEqualTo(200);
        assertThat(response.header("Content-Type")).isEqualTo("application/json");
        assertThat(response.header("X-Etcd-Cluster-ID")).isEqualTo("cafe");
        assertThat(response.body())
                .isEqualTo("[{\"id\":1,\"peerURLs\":[]},"
                        + "{\"id\":2,\"peerURLs\":[\"http://127.0.0.1:1\"]},"
                        + "{\"id\":13793979767462169426,\"peerURLs\":[\"http://127.0.0.1:1\"]}]\n");
    }

    @Test
    void shouldReportDowngradeDisabled() throws Exception {
        Response response = get("/downgrade/enabled");

        assertThat(response.status()).isEqualTo(200);
        assertThat(response.header("Content-Type")).startsWith("text/plain");
        assertThat(response.header("X-Etcd-Cluster-ID")).isEqualTo("cafe");
        assertThat(response.body()).isEqualTo("false");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/nothing", "/members/", "/members/promote/2", "/version/x", "/raft/", "/health"})
    void shouldRespondWithPlainText404ForUnknownPath(String path) throws Exception {
        Response response = get(path);

        assertThat(response.status()).isEqualTo(404);
        assertThat(response.header("Content-Type")).isEqualTo("text/plain;charset=utf-8");
        assertThat(response.body()).isEqualTo("404 page not found\n");
    }

    @ParameterizedTest
    @CsvSource({"GET, /", "GET, /v1/status", "POST, /v1/faults", "PUT, /v1/members/2", "GET, /healthz", "GET, /metrics"
    })
    void shouldSuggestApiPortForApiPaths(String method, String path) throws Exception {
        try (DialingPeer client = new DialingPeer(member.url())) {
            client.send(new Request(method, path).bytes());
            Response response = client.readResponse();

            assertThat(response.status()).isEqualTo(404);
            assertThat(response.body()).contains("this port is for Raft peers", "--listen-node");
        }
    }

    @Test
    void shouldRespondWithPlainText400ForMalformedRequest() throws Exception {
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send("GET /version HTTP/1.1\r\n\r\n");

            Response response = peer.readResponse();

            assertThat(response.status()).isEqualTo(400);
            assertThat(response.header("Content-Type")).isEqualTo("text/plain;charset=utf-8");
            assertThat(response.body()).isEqualTo("400 Bad Request\n");
        }
    }

    static Stream<Arguments> wrongMethods() {
        return Stream.of(
                        Map.entry(Protocol.PROBING_PATH, "GET"),
                        Map.entry("/version", "GET"),
                        Map.entry("/members", "GET"),
                        Map.entry("/downgrade/enabled", "GET"),
                        Map.entry(Protocol.PIPELINE_PATH, "POST"),
                        Map.entry(Protocol.SNAPSHOT_PATH, "POST"),
                        Map.entry(Protocol.PUSH_MSGAPP_PATH, "POST"),
                        Map.entry(Protocol.PULL_MSGAPP_PATH + "/2", "GET"))
                .flatMap(endpoint -> Stream.of("TRACE", "OPTIONS", "PUT", "DELETE", "PATCH", "BREW")
                        .map(method -> Arguments.of(method, endpoint.getKey(), endpoint.getValue())));
    }

    @ParameterizedTest
    @MethodSource("wrongMethods")
    void shouldRejectOtherMethods(String method, String path, String allowed) throws Exception {
        Response response =
                DialingPeer.exchange(member, new Request(method, path).with("X-Secret", "echoed"), new byte[0]);

        assertThat(response.status()).isEqualTo(405);
        assertThat(response.header("Allow")).isEqualTo(allowed);
        assertThat(response.body()).isEqualTo("Method Not Allowed\n");
    }
}
