package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import dev.rafthttp.AccessLimits;
import dev.rafthttp.admin.config.TransportSettings;
import dev.rafthttp.relay.fixture.RawConnection;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.fixture.RespondingOrigin;
import dev.rafthttp.relay.fixture.ScriptedOrigin;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Verifies that the limits for unauthenticated clients do not delay members. */
class RelayRateIT {
    private static final byte[] NO_BODY = {};

    /**
     * Limits that allow four unauthenticated connections. The permitted request rate is so low that the allowance is
     * not replenished during a test.
     */
    private static final AccessLimits LIMITS = new AccessLimits(16, 8, Duration.ofSeconds(30), 0, 1);

    private final RespondingOrigin origin = new RespondingOrigin();
    private final URI frontend = Relays.freeUrl();
    private final RelayOptions options = Relays.options(
            TransportSettings.DEFAULT.withAccess(LIMITS),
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

    private long rateLimitedCount() {
        JsonObject counts = Relays.status(options)
                .getAsJsonArray("proxies")
                .get(0)
                .getAsJsonObject()
                .getAsJsonObject("refusedConnections");
        return counts.has("too_fast") ? counts.get("too_fast").getAsLong() : 0;
    }

    private void assertResponse(int status, String headers, byte[] body) {
        try (RawConnection client = RawConnection.to(frontend)) {
            assertThat(client.send(headers).send(body).headers()).as(headers).startsWith("HTTP/1.1 " + status + " ");
        }
    }

    /** Exhausts the rate limit by posting undecodable bodies, each of which counts as 100 requests. */
    private void exhaustRateLimit() {
        for (int i = 0; i < 11; i++) {
            assertResponse(400, Relays.headersOfB("POST /raft", 1), new byte[] {-1});
        }
    }

    @Test
    void shouldNotDelayMembersWhenAddressExceedsRateLimit() {
        byte[] message = Relays.heartbeatOfB();
        byte[] snapshot = Relays.snapshotHeader();
        exhaustRateLimit();

        assertResponse(204, "POST /leases HTTP/1.1\nHost: a\nContent-Length: 2\n\n", new byte[] {8, 1});
        assertResponse(204, "GET /version HTTP/1.1\nHost: a\n\n", NO_BODY);
        assertResponse(204, "GET /raft/probing HTTP/1.1\nHost: a\n\n", NO_BODY);
        assertResponse(204, Relays.headersOfB("POST /raft", message.length), message);
        assertResponse(204, Relays.headersOfB("POST /raft/snapshot", snapshot.length), snapshot);
        await().untilAsserted(() -> assertResponse(502, Relays.streamRequest(), NO_BODY));
        assertThat(rateLimitedCount()).isZero();

        await().untilAsserted(() -> {
            exhaustRateLimit();
            assertResponse(404, "GET /garbage HTTP/1.1\nHost: a\n\n", NO_BODY);
            assertThat(rateLimitedCount()).isPositive();
        });
    }

    @Test
    void shouldNotRateLimitLeaseRenewals() {
        try (RawConnection client = RawConnection.to(frontend)) {
            for (int i = 0; i < 1_200; i++) {
                client.send("POST /leases HTTP/1.1\nHost: a\nContent-Length: 2\n\n\b\1");
                assertThat(client.headers()).startsWith("HTTP/1.1 204 ");
            }
        }

        assertThat(rateLimitedCount()).isZero();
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
