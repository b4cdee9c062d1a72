package dev.rafthttp.internal.client;

import static dev.rafthttp.internal.client.ScriptedPeer.PROBE;
import static dev.rafthttp.internal.client.Transports.config;
import static dev.rafthttp.internal.client.Transports.peer;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Dialect;
import dev.rafthttp.PeerStatus.ProbeStatus;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.ScriptedPoster;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import java.io.IOException;
import java.io.OutputStream;
import java.net.SocketException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.eclipse.jetty.client.HttpClient;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ProberIT extends DialFixture {
    ProberIT() throws IOException {
        super(Prober.class);
    }

    private void start() {
        start(config().probeInterval(Duration.ofMillis(200)), peer.url());
    }

    private void respond(String body) {
        peer.respond(PROBE, ok("application/json", body));
    }

    private static String ok(String type, String body) {
        return "HTTP/1.1 200 OK\r\nContent-Type: " + type + "\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
    }

    /** Waits for a healthy probe. The first probes may time out on a busy machine. */
    private ProbeStatus awaitHealthyProbe() {
        return await().until(() -> peer(manager).probe().filter(ProbeStatus::healthy), Optional::isPresent)
                .orElseThrow();
    }

    private ProbeStatus awaitProbe() {
        await().until(() -> peer(manager).probe().isPresent());
        return peer(manager).probe().orElseThrow();
    }

    /**
     * Waits until the peer has received {@code count} more probes. When this method returns, the prober has processed
     * the responses to all but the last of them.
     */
    private void awaitMoreProbes(int count) {
        int before = peer.requests(PROBE).size();
        await().until(() -> peer.requests(PROBE).size() >= before + count);
    }

    @Test
    void shouldMeasureRoundTripAndClockDifference() {
        peer.on(PROBE, (request, in, out) -> {
            Instant peerTime = Instant.now().plusSeconds(3600);
            out.write(ReceivedHeaders.ascii(ok("application/json", "{\"OK\":true,\"Now\":\"" + peerTime + "\"}\n")));
        });
        start();

        ProbeStatus probe = awaitHealthyProbe();

        assertThat(probe.roundTripNanos()).isPositive();
        assertThat(Duration.ofNanos(probe.clockDifferenceNanos()))
                .isCloseTo(Duration.ofHours(1), Duration.ofMinutes(1));
        await().untilAsserted(() -> assertThat(log.texts())
                .anySatisfy(line -> assertThat(line).startsWith("clock of peer b2 differs from the local clock by 3")));
        awaitMoreProbes(3);
        assertThat(log.warnings()).hasSize(1);
    }

    @Test
    void shouldParseTimeWithZoneOffset() {
        peer.on(PROBE, (request, in, out) -> {
            Instant peerTime = Instant.now().plusSeconds(2 * 3600);
            String wrongZone = peerTime.toString().replace("Z", "+02:00");
            out.write(ReceivedHeaders.ascii(ok("application/json", "{\"OK\": true, \"Now\": \"" + wrongZone + "\"}")));
        });
        start();

        assertThat((double) awaitHealthyProbe().clockDifferenceNanos()).isCloseTo(0, within(6e10));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "garbage",
                "<html>It works!</html>",
                "{\"OK\":true}",
                "{\"OK\":true,\"Now\":\"\"}",
                "{\"OK\":true,\"Now\":\"yesterday\"}",
                "{\"OK\":true,\"Now\":",
            })
    void shouldReportUnhealthyWhenTimeIsMalformed(String body) {
        respond(body);
        start();

        awaitMoreProbes(3);

        assertThat(awaitProbe().healthy()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"0001-01-01T00:00:00Z", "9999-12-31T23:59:59Z", "-999999999-01-01T00:00:00Z"})
    void shouldKeepProbingWhenClockDifferenceOverflows(String now) {
        respond("{\"OK\":true,\"Now\":\"" + now + "\"}");
        start();

        awaitMoreProbes(3);
        assertThat(Duration.ofNanos(awaitHealthyProbe().clockDifferenceNanos()).abs())
                .isGreaterThan(Duration.ofDays(36_500));
    }

    @Test
    void shouldKeepProbingWhenCharsetIsUnknown() {
        peer.respond(PROBE, ok("application/json; charset=no-such-charset", "{\"OK\":true}"));
        start();

        awaitMoreProbes(3);
    }

    @ParameterizedTest
    @ValueSource(ints = {404, 500, 503, 204, 307})
    void shouldReportUnhealthyWhenStatusIsNot200(int status) {
        peer.respond(PROBE, "HTTP/1.1 " + status + " No\r\n" + (status == 204 ? "" : "Content-Length: 0\r\n") + "\r\n");
        start();

        assertThat(awaitProbe()).isEqualTo(new ProbeStatus(false, 0, 0));
    }

    @Test
    void shouldReportUnhealthyWhenPeerDisconnectsOrTimesOut() {
        peer.on(PROBE, (request, in, out) -> {
            throw new SocketException("hang up");
        });
        start();
        assertThat(awaitProbe()).isEqualTo(new ProbeStatus(false, 0, 0));

        peer.on(PROBE, (request, in, out) -> in.transferTo(OutputStream.nullOutputStream()));

        awaitMoreProbes(3);
        assertThat(awaitProbe()).isEqualTo(new ProbeStatus(false, 0, 0));
    }

    @Test
    void shouldNotLogFailedProbes() {
        peer.respond(PROBE, "HTTP/1.1 503 No\r\nContent-Length: 0\r\n\r\n");
        start();
        awaitMoreProbes(3);
        peer.on(PROBE, (request, in, out) -> out.write(now("")));
        awaitHealthyProbe();
        awaitMoreProbes(2);

        assertThat(log.texts()).as("outages are logged separately").isEmpty();
    }

    @Test
    void shouldStopProbingWhenPeerIsRemoved() {
        peer.on(PROBE, (request, in, out) -> out.write(now("")));
        start();
        awaitMoreProbes(1);

        manager.removePeer(Transports.REMOTE);

        int probes = peer.requests(PROBE).size();
        await().during(Duration.ofMillis(600)).until(() -> peer.requests(PROBE).size() <= probes + 1);
    }

    /** Returns a probe response with the current time and the given extra headers. */
    private static byte[] now(String headers) {
        String response = ok("application/json", "{\"OK\":true,\"Now\":\"" + Instant.now() + "\"}");
        return ReceivedHeaders.ascii(response.replace("Content-Type", headers + "Content-Type"));
    }

    private void respondAs(String member, String cluster) {
        String headers = "X-Server-From: " + member + "\r\nX-Etcd-Cluster-ID: " + cluster + "\r\n";
        peer.on(PROBE, (request, in, out) -> out.write(now(headers)));
    }

    @ParameterizedTest
    @CsvSource({"c3, c1", "b2, dead"})
    void shouldReportUnhealthyWhenWrongMemberResponds(String member, String cluster) {
        respondAs(member, cluster);
        start();

        awaitMoreProbes(3);
        assertThat(awaitProbe().healthy()).isFalse();

        respondAs("b2", "c1");
        awaitHealthyProbe();
    }

    @ParameterizedTest
    @ValueSource(strings = {"cluster ID mismatch", "to field mismatch"})
    void shouldReportUnhealthyWhenDialsReachWrongServer(String body) {
        for (String request : List.of(ScriptedPeer.STREAM_MSGAPP, ScriptedPeer.STREAM_MESSAGE)) {
            peer.respond(request, refusal("412 Precondition Failed", body));
        }
        start();
        await().until(() -> peer.requests(ScriptedPeer.STREAM_MESSAGE).size() >= 2);
        peer.on(PROBE, (request, in, out) -> out.write(now("")));

        awaitMoreProbes(3);
        assertThat(awaitProbe().healthy()).isFalse();

        peer.acceptStreams();
        awaitHealthyProbe();
    }

    @Test
    void shouldNotWarnAboutClockSkewWhenProbeIsSlow() throws Exception {
        PeerFixture fixture = new PeerFixture();
        PeerEnvironment environment =
                fixture.environment(builder -> builder.probeInterval(Duration.ofMinutes(1)), Runnable::run);
        Peer probed = new Peer(
                environment, Transports.REMOTE, List.of(peer.url()), Dialect.PUSH, false, new ScriptedPoster());
        CompletableFuture<Instant> peerTime = new CompletableFuture<>();
        peer.on(
                PROBE,
                (request, in, out) -> out.write(ReceivedHeaders.ascii(
                        ok("application/json", "{\"OK\":true,\"Now\":\"" + peerTime.join() + "\"}"))));
        HttpClient http = new HttpClient();
        http.start();
        try {
            new Prober(environment, http, probed, () -> false).start();
            fixture.scheduler.advance(Duration.ofMinutes(1));
            await().until(() -> !peer.requests(PROBE).isEmpty());

            // Advance the clock before the peer reads the time, to simulate a slow request followed by a fast response.
            fixture.scheduler.advance(Duration.ofSeconds(10));
            peerTime.complete(fixture.scheduler.now());

            ProbeStatus probe = await().until(() -> probed.status().probe(), Optional::isPresent)
                    .orElseThrow();
            assertThat(probe.roundTripNanos())
                    .isGreaterThanOrEqualTo(Duration.ofSeconds(10).toNanos());
            assertThat(probe.clockDifferenceNanos()).isZero();
            assertThat(log.warnings()).isEmpty();
        } finally {
            http.stop();
        }
    }
}
