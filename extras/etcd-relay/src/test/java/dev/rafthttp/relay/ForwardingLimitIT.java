package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.fixture.RespondingOrigin;
import dev.rafthttp.relay.fixture.ScriptedOrigin;
import dev.rafthttp.testkit.RawConnection;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the limit on forwarded requests from unauthenticated clients. */
class ForwardingLimitIT {

    /** Limits that allow four unauthenticated connections. */
    private static final AccessLimits LIMITS = new AccessLimits(16, 8, Duration.ofSeconds(30), 0);

    private final RespondingOrigin origin = new RespondingOrigin();
    private final URI frontend = Relays.freeUrl();
    private final RelayOptions options = Relays.options(
            Relays.SETTINGS.withAccess(LIMITS),
            Relays.member(Relays.A, frontend, origin.url()),
            Relays.member(Relays.B, Relays.freeUrl(), Relays.freeUrl()));
    private final Relay relay = new Relay(options);

    @BeforeEach
    void start() {
        relay.start();
    }

    @AfterEach
    void close() {
        relay.close();
        origin.close();
    }

    @Test
    void shouldAbortOldestAnonymousRequestWhenLimitIsExceeded() {
        List<RawConnection> clients = new ArrayList<>();
        List<RawConnection> forwarded = new ArrayList<>();
        try (ScriptedOrigin silent = new ScriptedOrigin()) {
            relay.membership().put(Relays.member(Relays.A, frontend, silent.url()));
            for (int i = 0; i <= LIMITS.unauthenticatedConnections(); i++) {
                clients.add(RawConnection.to(frontend).send("POST /leases HTTP/1.1\nHost: a\nContent-Length: 2\n\nab"));
                forwarded.add(nextRenewal(silent));
                forwarded.get(i).bytes(2);
            }

            assertThat(forwarded.get(0).isClosedByPeer()).isTrue();
            forwarded
                    .get(LIMITS.unauthenticatedConnections())
                    .send("HTTP/1.1 204 No Content\nX-Etcd-Cluster-ID: cafe\n\n");
            assertThat(clients.get(LIMITS.unauthenticatedConnections()).headers())
                    .startsWith("HTTP/1.1 204 ");
        } finally {
            clients.forEach(RawConnection::close);
            forwarded.forEach(RawConnection::close);
        }
    }

    /**
     * Accepts the next lease renewal request, skipping probes and any spare connections that Jetty closes without using
     * them.
     */
    private static RawConnection nextRenewal(ScriptedOrigin origin) {
        while (true) {
            RawConnection connection = origin.accept();
            if (connection.beginsWith("POST /leases ")) {
                connection.headers();
                return connection;
            }
            connection.close();
        }
    }
}
