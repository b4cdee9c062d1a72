package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.TokenFile;
import dev.rafthttp.admin.config.Version;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.fixture.ScriptedOrigin;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.testkit.OsErrors;
import dev.rafthttp.testkit.RawConnection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the relay's HTTP API and its effects on the frontends. */
class RelayApiIT {
    private final HttpClient http = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(Duration.ofSeconds(10))
            .build();
    private final ScriptedOrigin target = new ScriptedOrigin();
    private final URI frontend = Relays.freeUrl();
    private final RelayMember a = Relays.member(Relays.A, frontend, target.url());
    private RelayOptions options;
    private Relay relay;

    @TempDir
    private Path state;

    @BeforeEach
    void start() {
        options = new RelayOptions(
                Relays.alone(),
                List.of(a),
                ApiSettings.plain(Relays.freeUrl()),
                Duration.ofSeconds(2),
                state,
                Relays.SETTINGS);
        relay = new Relay(options);
        relay.start();
    }

    @AfterEach
    void close() {
        relay.close();
        target.close();
    }

    private HttpResponse<String> request(String method, String path, String body)
            throws IOException, InterruptedException {
        return http.send(
                HttpRequest.newBuilder(options.api().listen().resolve(path))
                        .method(method, BodyPublishers.ofString(body))
                        .build(),
                BodyHandlers.ofString());
    }

    private static JsonObject json(HttpResponse<String> response) {
        assertThat(response.headers().firstValue("Content-Type")).contains("application/json");
        return JsonParser.parseString(response.body()).getAsJsonObject();
    }

    private static String error(HttpResponse<String> response) {
        return json(response).get("error").getAsString();
    }

    private static String member(String name, URI frontend, URI target) {
        return "{\"name\":\"" + name + "\",\"frontend\":\"" + frontend + "\",\"target\":\"" + target + "\"}";
    }

    private static List<String> ids(JsonArray members) {
        return ids(members, "id");
    }

    private static List<String> ids(JsonArray members, String field) {
        return members.asList().stream()
                .map(JsonElement::getAsJsonObject)
                .map(member -> member.get(field).getAsString())
                .toList();
    }

    /** Returns whether a request to the frontend reaches the member. */
    private static boolean isForwarded(URI frontend, ScriptedOrigin member) {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send("GET /version HTTP/1.1\nHost: a\n\n");
            while (true) {
                // Skip stream requests from the other member proxies.
                try (RawConnection next = member.accept()) {
                    boolean probe = next.headers().startsWith("GET /version ");
                    next.send("HTTP/1.1 404 Not Found\nContent-Length: 0\n\n");
                    if (probe) {
                        return client.headers().startsWith("HTTP/1.1 404 ");
                    }
                }
            }
        }
    }

    private static boolean isBound(URI frontend) {
        try {
            RawConnection.to(frontend).close();
            return true;
        } catch (UncheckedIOException e) {
            assertThat(e).hasCauseInstanceOf(ConnectException.class);
            return false;
        }
    }

    @Test
    void shouldRequireTokenOnUnixSocket() throws Exception {
        Path file = Files.writeString(state.resolve("token"), "s3cret");
        URI socket = URI.create("unix:" + state.toAbsolutePath().resolve("api.sock"));
        RelayMember other = Relays.member(Relays.B, Relays.freeUrl(), target.url());
        try (Relay guarded = new Relay(new RelayOptions(
                Relays.alone(),
                List.of(other),
                new ApiSettings(socket, Optional.of(TokenFile.read(file)), Optional.empty()),
                Duration.ofSeconds(2),
                state.resolve("guarded"),
                Relays.SETTINGS))) {
            guarded.start();

            assertThat(overSocket(socket, "/v1/status", "")).startsWith("HTTP/1.1 401 ");
            assertThat(overSocket(socket, "/v1/status", "Authorization: Bearer s3cret\r\n"))
                    .startsWith("HTTP/1.1 200 ");
            assertThat(overSocket(socket, "/healthz", "")).startsWith("HTTP/1.1 200 ");
            assertThat(overSocket(socket, "/healthz", "Origin: http://localhost\r\n"))
                    .startsWith("HTTP/1.1 403 ");
            assertThat(overSocket(socket, "/v1/status", "Authorization: Bearer s3cret\r\n"))
                    .containsPattern("\"rejectedApiRequests\": *\\{\\s*\"401\": 1,\\s*\"403\": 1\\s*}");
        }
    }

    private static String overSocket(URI socket, String path, String headers) throws IOException {
        return RawConnection.exchange(
                socket, "GET " + path + " HTTP/1.1\n" + headers + "Host: localhost\nConnection: close\n\n");
    }

    @Test
    void shouldServeStatusMembersAndVersion() throws Exception {
        JsonObject status = json(request("GET", "/v1/status", ""));

        assertThat(status.get("cluster").getAsString()).isEqualTo("cafe");
        assertThat(status.get("form").getAsString()).isEqualTo("alone");
        assertThat(status.get("decodeErrors").getAsLong()).isZero();
        assertThat(status.get("corrupt").getAsLong()).isZero();
        assertThat(status.getAsJsonArray("directions")).isEmpty();
        assertThat(json(request("GET", "/v1/members", "")))
                .isEqualTo(JsonParser.parseString("{\"members\":[{\"id\":\"a\",\"name\":\"member-a\",\"frontend\":[\""
                        + frontend + "\"],\"target\":\"" + target.url() + "\"}]}"));
        JsonObject version = json(request("GET", "/version", ""));
        assertThat(Optional.ofNullable(version.remove("commit")).map(commit -> commit.getAsString()))
                .isEqualTo(Version.current().commit());
        assertThat(version.keySet()).containsExactly("etcdserver", "etcdcluster", "rafthttp");
        assertThat(version.get("etcdserver").getAsString()).isEqualTo("3.6.0");
        assertThat(request("GET", "/healthz", "").statusCode()).isEqualTo(200);
        assertThat(request("GET", "/readyz", "").statusCode()).isEqualTo(200);
    }

    @Test
    void shouldProxyMemberAddedAtRunTime() throws Exception {
        URI frontendOfB = Relays.freeUrl();
        try (ScriptedOrigin targetOfB = new ScriptedOrigin()) {
            assertThat(request("PUT", "/v1/members/b", member("b", frontendOfB, targetOfB.url()))
                            .statusCode())
                    .isEqualTo(200);

            assertThat(isForwarded(frontendOfB, targetOfB)).isTrue();
            assertThat(ids(json(request("GET", "/v1/members", "")).getAsJsonArray("members")))
                    .containsExactly("a", "b");
            JsonObject proxy = json(request("GET", "/v1/status", ""))
                    .getAsJsonArray("proxies")
                    .get(1)
                    .getAsJsonObject();
            assertThat(proxy.get("member").getAsString()).isEqualTo("b");
            assertThat(ids(proxy.getAsJsonArray("peers"))).containsExactly("a");
        }
    }

    @Test
    void shouldCloseOnlyRemovedFrontendsOnUpdate() throws Exception {
        URI other = Relays.freeUrl();
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send("GET /version HTTP/1.1\nHost: a\n\n");
            try (RawConnection next = target.accept()) {
                next.headers();
                // Prevent the relay from reusing this connection, which could reach its maximum age of 2 s during a
                // slow test run.
                next.send("HTTP/1.1 200 OK\nConnection: close\nContent-Length: 0\n\n");
                client.headers();
                String both = "{\"name\":\"a\",\"frontend\":[\"" + frontend + "\",\"" + other + "\"],\"target\":\""
                        + target.url() + "\"}";

                assertThat(request("PUT", "/v1/members/a", both).statusCode()).isEqualTo(200);
                assertThat(isBound(other)).isTrue();
                client.send("GET /members HTTP/1.1\nHost: a\n\n");
                try (RawConnection second = target.accept()) {
                    assertThat(second.headers())
                            .as("second request on the same client connection")
                            .startsWith("GET /members ");
                    second.send("HTTP/1.1 200 OK\nContent-Length: 0\n\n");
                }
                client.headers();

                assertThat(request("PUT", "/v1/members/a", member("a", other, target.url()))
                                .statusCode())
                        .isEqualTo(200);
                assertThat(client.rest()).isEmpty();
                assertThat(isBound(frontend)).isFalse();
                assertThat(isBound(other)).isTrue();
            }
        }
    }

    @Test
    void shouldRespond409WhenFrontendIsInUse() throws Exception {
        try (ScriptedOrigin occupant = new ScriptedOrigin()) {
            HttpResponse<String> httpResponse =
                    request("PUT", "/v1/members/b", member("b", occupant.url(), Relays.freeUrl()));
            assertThat(httpResponse.statusCode()).isEqualTo(409);
            assertThat(error(httpResponse))
                    .isEqualTo("cannot listen on " + occupant.url() + ": " + OsErrors.addressInUse());

            httpResponse = request("PUT", "/v1/members/a", member("a", occupant.url(), target.url()));
            assertThat(httpResponse.statusCode()).isEqualTo(409);
            assertThat(isForwarded(frontend, target)).isTrue();
            assertThat(ids(json(request("GET", "/v1/members", "")).getAsJsonArray("members")))
                    .containsExactly("a");
        }
    }

    @Test
    void shouldRespond410ToUnknownMemberDeletedThroughApi() throws Exception {
        assertThat(request("DELETE", "/v1/members/b", "").statusCode()).isEqualTo(204);

        try (RawConnection client = RawConnection.to(frontend)) {
            client.send("GET /raft/stream/msgapp/b HTTP/1.1\nHost: a\nX-Server-From: b\nX-Raft-To: a\n"
                    + "X-Server-Version: 3.4.23\nX-Min-Cluster-Version: 3.0.0\nX-Etcd-Cluster-ID: cafe\n\n");
            assertThat(client.headers()).startsWith("HTTP/1.1 410 ");
        }
        HttpResponse<String> unknown = request("GET", "/v1/members/b", "");
        assertThat(unknown.statusCode()).isEqualTo(404);
        assertThat(error(unknown)).contains("unknown member b");
    }

    @Test
    void shouldStopProxyingRemovedMember() throws Exception {
        URI frontendOfB = Relays.freeUrl();
        request("PUT", "/v1/members/b", member("b", frontendOfB, Relays.freeUrl()));

        assertThat(request("DELETE", "/v1/members/b", "").statusCode()).isEqualTo(204);

        assertThat(isBound(frontendOfB)).isFalse();
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send("GET /raft/stream/msgapp/b HTTP/1.1\nHost: a\nX-Server-From: b\nX-Raft-To: a\n"
                    + "X-Server-Version: 3.4.23\nX-Min-Cluster-Version: 3.0.0\nX-Etcd-Cluster-ID: cafe\n\n");
            assertThat(client.headers()).startsWith("HTTP/1.1 410 ");
        }
        assertThat(request("DELETE", "/v1/members/b", "").statusCode()).isEqualTo(204);
    }

    /**
     * Requests a stream from member b on behalf of member a, and lets b reply with the given response. Returns the
     * status code that member a receives.
     */
    private static int streamStatusOfA(URI frontendOfB, ScriptedOrigin b, String httpResponse) {
        try (RawConnection client = RawConnection.to(frontendOfB)) {
            client.send("GET /raft/stream/msgapp/a HTTP/1.1\nHost: b\nX-Server-From: a\nX-Raft-To: b\n"
                    + "X-Server-Version: 3.4.23\nX-Min-Cluster-Version: 3.0.0\nX-Etcd-Cluster-ID: cafe\n\n");
            try (RawConnection next = b.accept()) {
                next.headers();
                next.send(httpResponse);
            }
            return Integer.parseInt(client.headers().substring("HTTP/1.1 ".length(), "HTTP/1.1 200".length()));
        }
    }

    @Test
    void shouldListRemovalUntilMemberIsAddedAgain() throws Exception {
        URI frontendOfB = Relays.freeUrl();
        request("PUT", "/v1/members/c", member("c", Relays.freeUrl(), Relays.freeUrl()));
        request("DELETE", "/v1/members/c", "");
        try (ScriptedOrigin b = new ScriptedOrigin()) {
            request("PUT", "/v1/members/b", member("b", frontendOfB, b.url()));

            assertThat(streamStatusOfA(
                            frontendOfB,
                            b,
                            "HTTP/1.1 410 Gone\n" + Relays.CLUSTER_HEADERS + "Content-Length: 15\n\nremoved member\n"))
                    .isEqualTo(410);

            await().untilAsserted(() -> assertThat(
                            json(request("GET", "/v1/status", "")).getAsJsonArray("removed"))
                    .satisfiesExactly(
                            reported -> assertThat(reported.toString())
                                    .startsWith("{\"member\":\"a\",\"reportedBy\":\"b\",\"since\":\"20")
                                    .contains("peer b at " + b.url()),
                            deleted -> assertThat(deleted.toString())
                                    .startsWith("{\"member\":\"c\",\"since\":\"20")
                                    .contains("\"reason\":\"DELETE /v1/members/c\"")));

            assertThat(request("PUT", "/v1/members/a", member("a", frontend, target.url()))
                            .statusCode())
                    .isEqualTo(200);
            assertThat(ids(json(request("GET", "/v1/status", "")).getAsJsonArray("removed"), "member"))
                    .containsExactly("c");
        }
    }

    @Test
    void shouldPersistChangesAcrossRestart() throws Exception {
        URI frontendOfB = Relays.freeUrl();
        request("PUT", "/v1/members/b", member("b", frontendOfB, Relays.freeUrl()));
        request("PUT", "/v1/members/c", member("c", Relays.freeUrl(), Relays.freeUrl()));
        request("DELETE", "/v1/members/c", "");
        relay.close();

        relay = new Relay(options);
        relay.start();

        assertThat(isBound(frontendOfB)).isTrue();
        assertThat(ids(json(request("GET", "/v1/members", "")).getAsJsonArray("members")))
                .containsExactly("a", "b");
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send("GET /raft/stream/msgapp/c HTTP/1.1\nHost: a\nX-Server-From: c\nX-Raft-To: a\n"
                    + "X-Server-Version: 3.4.23\nX-Min-Cluster-Version: 3.0.0\nX-Etcd-Cluster-ID: cafe\n\n");
            assertThat(client.headers()).startsWith("HTTP/1.1 410 ");
        }
    }

    @Test
    void shouldDescribeErrorWhenInputIsInvalid() throws Exception {
        assertBadRequest("/v1/members/xyz", "{}", "invalid member ID \"xyz\"");
        assertBadRequest("/v1/members/b", "nonsense", "expected a JSON object with name, frontend and target");
        assertBadRequest("/v1/members/b", "[1]", "expected a JSON object with name, frontend and target");
        assertBadRequest(
                "/v1/members/b",
                "{\"name\":\"b\"",
                "malformed JSON near $.name; expected a JSON object with name, frontend and target");
        assertBadRequest(
                "/v1/members/b",
                "{\"name\":\"\",\"frontend\":\"ftp://x:1\",\"target\":7,\"uplink\":\"x\"}",
                "unknown field uplink (supported: id, name, frontend, learner, target);"
                        + " invalid name \"\": expected a non-blank name without '=' or ',';"
                        + " invalid frontend \"ftp://x:1\": expected http://HOST:PORT; unsupported scheme;"
                        + " invalid target"
                        + " 7: expected http://HOST:PORT; the scheme must be http or https");
        assertBadRequest(
                "/v1/members/b",
                "{\"name\":\"b\"}",
                "missing field frontend: expected http://HOST:PORT; missing field target: expected http://HOST:PORT");
        assertBadRequest("/v1/members/b", member("member-a", Relays.freeUrl(), Relays.freeUrl()), "name \"member-a\"");
        assertBadRequest("/v1/members/b", member("b", frontend, Relays.freeUrl()), "URL \"" + frontend + "\"");
        for (String host : List.of("127.0.0.1", "localhost", "0.0.0.0")) {
            URI loop = URI.create("http://" + host + ":" + frontend.getPort());
            assertBadRequest(
                    "/v1/members/b",
                    member("b", Relays.freeUrl(), loop),
                    "cannot use target " + loop + " for member b: the relay itself listens on " + frontend);
        }
        URI frontendAtTarget = URI.create("http://localhost:" + target.url().getPort());
        assertBadRequest(
                "/v1/members/b",
                member("b", frontendAtTarget, Relays.freeUrl()),
                "cannot use target " + target.url() + " for member a: the relay itself listens on " + frontendAtTarget);
        assertThat(request("POST", "/v1/members/b", "").statusCode()).isEqualTo(405);
        assertThat(request("POST", "/v1/status", "").statusCode()).isEqualTo(405);
        assertThat(request("GET", "/v1/members/b", "").statusCode()).isEqualTo(404);
        assertThat(error(request("GET", "/v1/nothing", ""))).contains("404");
    }

    private void assertBadRequest(String path, String body, String message) throws IOException, InterruptedException {
        HttpResponse<String> httpResponse = request("PUT", path, body);
        assertThat(httpResponse.statusCode()).as(body).isEqualTo(400);
        assertThat(error(httpResponse)).contains(message);
    }
}
