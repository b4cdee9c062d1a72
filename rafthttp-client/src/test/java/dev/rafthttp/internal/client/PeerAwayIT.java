package dev.rafthttp.internal.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Dialect;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.TestMessages;
import dev.rafthttp.internal.client.connector.AnyHostClient;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.snapshot.send.SnapshotRateLimiter;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.LogLines;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.transport.HttpClientTransportOverHTTP;
import org.eclipse.jetty.client.transport.HttpDestination;
import org.junit.jupiter.api.Test;

/** Simulates a one-hour peer outage in virtual time, with real dials and probes. */
class PeerAwayIT {
    private static final Duration STEP = Duration.ofSeconds(10);

    private final URI url = FreeUrls.next();
    private final PeerFixture fixture = new PeerFixture();
    private final PeerEnvironment environment = fixture.environment(builder -> builder.redial(STEP, STEP, STEP));

    private static boolean isDialing(HttpClient http) {
        return http.getDestinations().stream().anyMatch(each -> ((HttpDestination) each).getQueuedRequestCount() > 0);
    }

    @Test
    void shouldLogOnceDuringLongOutage() throws Exception {
        AnyHostClient http = new AnyHostClient(new HttpClientTransportOverHTTP());
        http.start();
        try (LogLines log = LogLines.named("dev.rafthttp")) {
            PeerConnections peer = new PeerConnections(
                    environment,
                    http,
                    new RequestHeaders(environment),
                    new SnapshotRateLimiter(environment.config(), environment.scheduler()),
                    new MemberId(TestMessages.REMOTE),
                    List.of(url),
                    Dialect.PUSH,
                    false);
            peer.start();
            for (long second = 0; second < 3_600; second += STEP.toSeconds()) {
                peer.peer().send(Envelope.of(TestMessages.heartbeat(second)));
                peer.peer().send(Envelope.of(TestMessages.app(second)));
                fixture.scheduler.advance(STEP);
                fixture.executor.runAll();
                await().pollDelay(Duration.ZERO)
                        .pollInterval(Duration.ofMillis(1))
                        .until(() -> !isDialing(http));
            }
            peer.close();

            assertThat(fixture.metrics.count("unreachable")).isGreaterThan(100);
            assertThat(log.texts())
                    .singleElement()
                    .asString()
                    .startsWith("peer 2 ")
                    .endsWith("; retrying");
        } finally {
            http.stop();
        }
    }
}
