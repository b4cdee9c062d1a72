package dev.rafthttp.internal.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.jetty.TransportRuntime;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import org.eclipse.jetty.client.HttpClient;
import org.junit.jupiter.api.Test;

class PeerHttpClientTest {

    @Test
    void shouldEvictIdleDestination() throws Exception {
        TransportRuntime runtime = Transports.runtime(
                Transports.config().probeInterval(Duration.ofMillis(100)).build());
        PeerHttpClient clients = new PeerHttpClient(runtime);
        HttpClient http = clients.jetty();
        try (ScriptedPeer peer = ScriptedPeer.listening()) {
            runtime.start();
            clients.start();
            // Retry, because on an overloaded machine the two-second idle timeout can expire before the connection
            // opens.
            await().ignoreExceptionsInstanceOf(ExecutionException.class).until(() -> {
                assertThat(http.newRequest(peer.url()).send().getStatus()).isEqualTo(404);
                return http.getDestinations().size() == 1;
            });

            await().until(() -> http.getDestinations().isEmpty());

            await().until(() -> peer.open() == 0);
        } finally {
            clients.stop();
            runtime.close();
        }
    }

    /** A new connection for each probe would add TCP and TLS handshakes to the measured round-trip time. */
    @Test
    void shouldKeepConnectionOpenBetweenProbesByDefault() {
        TransportConfig config =
                TestConfig.of(new MemberId(1), new ClusterId(1)).build();

        try (TransportRuntime runtime = Transports.runtime(config)) {
            HttpClient http = new PeerHttpClient(runtime).jetty();

            assertThat(Duration.ofMillis(http.getIdleTimeout()))
                    .isGreaterThan(config.timers().probeInterval());
        }
    }
}
