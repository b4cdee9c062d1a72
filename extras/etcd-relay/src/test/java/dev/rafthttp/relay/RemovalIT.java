package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import dev.rafthttp.MemberId;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.fixture.RespondingOrigin;
import dev.rafthttp.relay.proxy.Topology;
import dev.rafthttp.testkit.RawConnection;
import java.net.URI;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how the relay handles genuine and spurious removal responses when member b requests a stream from member a. */
class RemovalIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Map<String, String> MEMBER_HEADERS =
            Map.of("X-Etcd-Cluster-ID", "cafe", "X-Server-Version", "3.6.0");

    private final RespondingOrigin a = new RespondingOrigin();
    private final URI frontendOfA = Relays.freeUrl();
    private final Map<RelayOptions, Relay> relays = new LinkedHashMap<>();

    @AfterEach
    void close() {
        relays.values().forEach(Relay::close);
        a.close();
    }

    private void start(Topology topology, URI frontend, URI nextHopOfA, URI nextHopOfB) {
        RelayOptions options = Relays.options(
                topology,
                Relays.SETTINGS,
                Relays.member(Relays.A, frontend, nextHopOfA),
                Relays.member(Relays.B, Relays.freeUrl(), nextHopOfB));
        Relay relay = new Relay(options);
        relays.put(options, relay);
        relay.start();
    }

    private static Topology beside(MemberId local, URI uplink) {
        return new Topology(Relays.CLUSTER, Optional.of(local), Optional.of(uplink), Optional.empty());
    }

    private String requestStream() {
        try (RawConnection b = RawConnection.to(frontendOfA)) {
            return b.send(Relays.streamRequest()).headers();
        }
    }

    /** Requests the stream and retries on 503, because the relay's dial may time out under load. */
    private String requestStreamUntilDialed() {
        return await().until(this::requestStream, headers -> !headers.startsWith("HTTP/1.1 503 "));
    }

    /**
     * Returns the removals in each relay's status. For example, "b by a" means that member a reported the removal of
     * member b.
     */
    private List<String> removals() {
        return relays.keySet().stream()
                .flatMap(options -> Relays.status(options).getAsJsonArray("removed").asList().stream())
                .map(JsonElement::getAsJsonObject)
                .map(each -> each.get("member").getAsString() + " by "
                        + each.get("reportedBy").getAsString())
                .toList();
    }

    @Test
    void shouldNotRecordRemovalWhenTargetIsNotMember() {
        start(Relays.alone(), frontendOfA, a.url(), Relays.freeUrl());

        for (int status : new int[] {410, 403, 200}) {
            for (Map<String, String> headers : List.of(
                    Map.<String, String>of(), Map.of("X-Etcd-Cluster-ID", "beef", "X-Server-Version", "3.6.0"))) {
                a.respond(status, headers);
                assertThat(requestStreamUntilDialed())
                        .as("%d with %s", status, headers)
                        .startsWith("HTTP/1.1 502 ");
            }
        }
        a.respond(410, Map.of("X-Etcd-Cluster-ID", "cafe"));
        assertThat(requestStreamUntilDialed()).as("without a version").startsWith("HTTP/1.1 502 ");

        assertThat(removals()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldForwardRemovalOnlyWhileMemberResponds410(boolean hasUplinks) {
        a.respond(410, MEMBER_HEADERS);
        if (hasUplinks) {
            URI uplinkOfA = Relays.freeUrl();
            URI uplinkOfB = Relays.freeUrl();
            start(beside(Relays.A, uplinkOfA), Relays.freeUrl(), a.url(), uplinkOfB);
            start(beside(Relays.B, uplinkOfB), frontendOfA, uplinkOfA, Relays.freeUrl());
        } else {
            start(Relays.alone(), frontendOfA, a.url(), Relays.freeUrl());
        }

        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(requestStream())
                        .startsWith("HTTP/1.1 410 ")
                        .containsIgnoringCase("X-Etcd-Cluster-ID: cafe\n"));
        assertThat(removals()).hasSize(relays.size()).containsOnly("b by a");

        a.respond(200, MEMBER_HEADERS);

        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(requestStream()).startsWith("HTTP/1.1 200 "));
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(removals()).isEmpty());
    }
}
