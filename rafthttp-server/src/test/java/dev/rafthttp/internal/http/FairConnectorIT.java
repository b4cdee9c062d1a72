package dev.rafthttp.internal.http;

import static dev.rafthttp.internal.http.FairConnectorTest.ANY_PORT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.internal.jetty.FallbackPool;
import dev.rafthttp.testkit.RawConnection;
import java.net.URI;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Races new connections against a connector that is stopping. */
class FairConnectorIT {
    private final QueuedThreadPool pool = new FallbackPool("server");
    private final Server server = new Server(pool);
    private final UnauthenticatedExecutor unauthenticated = new UnauthenticatedExecutor(pool);

    @BeforeEach
    void start() throws Exception {
        server.start();
    }

    @AfterEach
    void stop() throws Exception {
        server.stop();
    }

    @Test
    void shouldCloseConnectionsAcceptedDuringStop() throws Exception {
        for (int i = 0; i < 50; i++) {
            FairConnector stopping = new FairConnector(
                    server, pool, unauthenticated, MemberAddresses.none(), new HttpConnectionFactory());
            stopping.bind(ANY_PORT);
            server.addConnector(stopping);
            stopping.start();
            try (RawConnection late = RawConnection.to(URI.create("http://127.0.0.1:" + stopping.getLocalPort()))) {
                // Send a byte, because the handshake may have completed only for the client.
                late.send("G");

                stopping.stop();

                assertThat(late.isClosedByPeer()).isTrue();
            }
        }
    }
}
