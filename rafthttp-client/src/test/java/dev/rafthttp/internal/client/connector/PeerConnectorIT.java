package dev.rafthttp.internal.client.connector;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.testkit.FreeUrls;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.eclipse.jetty.io.ClientConnector;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.Transport;
import org.eclipse.jetty.util.Promise;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests connection failures that depend on Linux's socket behavior. */
class PeerConnectorIT {
    private final PeerConnector connector = new PeerConnector((member, certificate) -> {});

    @BeforeEach
    void start() throws Exception {
        connector.start();
    }

    @AfterEach
    void stop() throws Exception {
        connector.stop();
    }

    /** Leaked sockets would accumulate quickly, because a member redials several times per second during an outage. */
    @Test
    void shouldReleaseSocketWhenConnectFailsImmediately() {
        // A TCP connect to a multicast address fails immediately.
        assertThat(connect(new InetSocketAddress("224.0.0.1", 2380))).isCompletedExceptionally();
        assertThat(connector.sockets()).isZero();
    }

    /** The OS occasionally picks the destination port as the source port. This test forces that case. */
    @Test
    void shouldReleasePortWhenSocketConnectsToItself() {
        InetSocketAddress peer = new InetSocketAddress(
                InetAddress.getLoopbackAddress(), FreeUrls.next().getPort());
        connector.setBindAddress(peer);

        assertThat(connect(peer))
                .failsWithin(Duration.ofMinutes(1))
                .withThrowableThat()
                .withCauseInstanceOf(ConnectException.class);

        await().untilAsserted(() -> assertThatCode(() -> new ServerSocket(peer.getPort(), 1, peer.getAddress()).close())
                .doesNotThrowAnyException());
    }

    private CompletableFuture<Connection> connect(InetSocketAddress address) {
        CompletableFuture<Connection> outcome = new CompletableFuture<>();
        Map<String, Object> context = new HashMap<>();
        context.put(Transport.CONTEXT_KEY, Transport.TCP_IP);
        context.put(ClientConnector.CONNECTION_PROMISE_CONTEXT_KEY, Promise.from(outcome));
        connector.connect(address, context);
        return outcome;
    }
}
