package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonParser;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.fixture.EventReader;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.transport.JettyRaftTransport;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code GET /v1/events} on a relay between members that use etcd's dialect. */
class RelayEventsIT {
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final List<AutoCloseable> running = new ArrayList<>();

    private final Map<MemberId, URI> targets = Map.of(Relays.A, Relays.freeUrl(), Relays.B, Relays.freeUrl());

    private final Map<MemberId, URI> frontends = Map.of(Relays.A, Relays.freeUrl(), Relays.B, Relays.freeUrl());

    @TempDir
    private Path directory;

    private Relay relay;
    private URI api = Relays.freeUrl();

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : running) {
            each.close();
        }
    }

    private void startRelay() {
        relay = new Relay(new RelayOptions(
                Relays.alone(),
                List.of(atTarget(Relays.A), atTarget(Relays.B)),
                ApiSettings.plain(api),
                Duration.ofSeconds(2),
                directory,
                Relays.SETTINGS));
        running.add(relay);
        relay.start();
    }

    private RelayMember atTarget(MemberId id) {
        return Relays.member(id, frontends.get(id), targets.get(id));
    }

    /** Starts a transport that simulates an etcd member. */
    private JettyRaftTransport startMember(MemberId id, URI listen) {
        JettyRaftTransport transport = Relays.startEtcdMember(id, listen, frontends, new RecordingCallback());
        running.add(0, transport);
        return transport;
    }

    private EventReader events(String lastId) throws Exception {
        EventReader reader = EventReader.open(http, api, lastId);
        running.add(0, reader);
        return reader;
    }

    private HttpResponse<String> request(String method, String path, String body) throws Exception {
        return http.send(
                HttpRequest.newBuilder(api.resolve(path))
                        .method(method, BodyPublishers.ofString(body))
                        .header("Content-Type", "application/json")
                        .build(),
                BodyHandlers.ofString());
    }

    @Test
    void shouldRemainAttachedButNotReadyWhileDraining() throws Exception {
        startRelay();
        startMember(Relays.A, targets.get(Relays.A));
        EventReader events = events("");
        JettyRaftTransport b = startMember(Relays.B, targets.get(Relays.B));
        events.await("lane-attached");

        relay.drain();

        events.await("draining", "\"graceSeconds\":2.0");
        assertThat(request("GET", "/readyz", "").statusCode()).isEqualTo(503);
        assertThat(request("GET", "/healthz", "").statusCode()).isEqualTo(200);
        assertThat(relay.isAttached()).isTrue();
        b.close();
        await().until(() -> !relay.isAttached());
    }

    @Test
    void shouldPublishLaneAttachedAndDetachedEvents() throws Exception {
        startRelay();
        startMember(Relays.A, targets.get(Relays.A));
        EventReader events = events("");

        JettyRaftTransport b = startMember(Relays.B, targets.get(Relays.B));
        events.await("lane-attached", "\"from\":\"b\",\"to\":\"a\",\"lane\":\"message\"", "\"time\":\"");
        String id = events.lastId();
        b.close();

        String data = events.await("lane-detached", "\"from\":\"b\",\"to\":\"a\",\"lane\":\"message\"");
        assertThat(JsonParser.parseString(data).getAsJsonObject().get("reason").getAsString())
                .isNotBlank();
        assertThat(events(id).await("lane-detached", "\"from\":\"b\",\"to\":\"a\",\"lane\":\"message\""))
                .isEqualTo(data);
    }

    @Test
    void shouldPublishRejectionEventWhenTargetIsUnreachable() throws Exception {
        startRelay();
        EventReader events = events("");

        startMember(Relays.A, targets.get(Relays.A));

        assertThat(events.await("request-rejected", "\"frontend\":\"b\"", "\"request\":\"stream\""))
                .contains("\"from\":\"a\"", "\"status\":503", "\"reason\":\"peer unreachable\"");
    }

    private static String awaitRunId(EventReader events) throws Exception {
        return JsonParser.parseString(events.await("run"))
                .getAsJsonObject()
                .get("run")
                .getAsString();
    }

    @Test
    void shouldPublishMembershipEvents() throws Exception {
        startRelay();
        EventReader events = events("");
        String run = awaitRunId(events);
        URI frontend = Relays.freeUrl();
        String c = "{\"name\":\"carl\",\"frontend\":\"" + frontend + "\",\"target\":\"";

        request("PUT", "/v1/members/c", c + "http://127.0.0.1:1\"}");
        request("PUT", "/v1/members/c", c + "http://127.0.0.1:2\"}");
        request("DELETE", "/v1/members/c", "");
        request("DELETE", "/v1/members/c", "");
        request("DELETE", "/v1/members/d", "");

        assertThat(events.await("member-added"))
                .contains("{\"member\":\"c\",\"name\":\"carl\",\"frontend\":[\"" + frontend
                        + "\"],\"target\":\"http://127.0.0.1:1\",");
        assertThat(events.await("member-updated")).contains("\"target\":\"http://127.0.0.1:2\"");
        assertThat(events.await("member-removed"))
                .contains("{\"member\":\"c\",\"reason\":\"DELETE /v1/members/c\",\"time\":");
        assertThat(events.await("member-removed")).contains("\"member\":\"d\"");
        assertThat(request("GET", "/v1/status", "").body()).contains("\"run\": \"" + run + "\"");
    }

    @Test
    void shouldPublishDuplicateMemberEventWhenProcessesShareId() throws Exception {
        startRelay();
        startMember(Relays.B, targets.get(Relays.B));
        EventReader events = events("");

        startMember(Relays.A, targets.get(Relays.A));
        startMember(Relays.A, Relays.freeUrl());

        assertThat(events.await("duplicate-member", "\"frontend\":\"b\",\"from\":\"a\""))
                .contains("\"status\":503", "member ID is in use by another process");
    }

    @Test
    void shouldCloseEventStreamWhenRelayStops() throws Exception {
        startRelay();
        EventReader events = events("");
        awaitRunId(events);

        running.remove(running.size() - 1).close();

        assertThat(org.assertj.core.api.Assertions.catchThrowable(() -> events.await("nothing")))
                .isInstanceOf(AssertionError.class)
                .hasMessageStartingWith("stream ended without");
    }
}
