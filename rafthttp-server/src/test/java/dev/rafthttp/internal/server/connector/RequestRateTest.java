package dev.rafthttp.internal.server.connector;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.internal.server.connector.ConnectionLimiter.Reason;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.LocalConnector;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.util.Callback;
import org.junit.jupiter.api.Test;

class RequestRateTest {
    private static final int PER_SECOND = 10;

    /** Large enough that the limit for unauthenticated connections is never reached. */
    private static final int CONNECTIONS = 16 * RequestRate.BURST;

    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1) / PER_SECOND;

    private final RequestRate rate = new RequestRate(PER_SECOND);

    private void exhaustBurst(Object sender, long now) {
        for (int i = 0; i < RequestRate.BURST; i++) {
            assertThat(rate.waitNanos(sender, 1, now)).isZero();
        }
    }

    @Test
    void shouldDelayRequestsAfterBurst() {
        exhaustBurst("a", 0);

        assertThat(rate.waitNanos("a", 1, 0)).isEqualTo(INTERVAL_NANOS);
        assertThat(rate.waitNanos("a", 1, 0)).isEqualTo(2 * INTERVAL_NANOS);
        assertThat(rate.waitNanos("a", 1, 3 * INTERVAL_NANOS)).isZero();
        assertThat(rate.waitNanos("b", 1, 0)).as("another sender").isZero();
    }

    @Test
    void shouldCapDelay() {
        for (int i = 0; i < 2 * RequestRate.BURST; i++) {
            assertThat(rate.waitNanos("a", 1, 0)).isLessThanOrEqualTo(RequestRate.MAX_DELAY_NANOS);
        }

        exhaustBurst("a", RequestRate.BURST * INTERVAL_NANOS + RequestRate.MAX_DELAY_NANOS);
    }

    @Test
    void shouldCountInvalidBodyAsManyRequests() {
        for (int i = 0; i < RequestRate.BURST / RequestRate.INVALID_BODY_COST; i++) {
            assertThat(rate.waitNanos("a", 1, 0)).isZero();
            assertThat(rate.penalize("a", 0)).as("rate limit exceeded").isEqualTo(i == 9);
        }

        assertThat(rate.waitNanos("a", 1, 0)).isPositive();
        assertThat(rate.waitNanos("b", 1, 0)).as("another sender").isZero();
    }

    @Test
    void shouldEvictIdleSender() {
        exhaustBurst("a", 0);

        rate.evictIdle(INTERVAL_NANOS);
        assertThat(rate).hasToString("RequestRate[senders=1, intervalNanos=100000000]");
        rate.evictIdle(RequestRate.BURST * INTERVAL_NANOS);
        assertThat(rate).hasToString("RequestRate[senders=0, intervalNanos=100000000]");
    }

    /** A handler that responds with 204 to every path except {@code /unknown}, which it leaves unhandled. */
    private static final class Responses extends Handler.Abstract {
        @Override
        public boolean handle(Request request, Response response, Callback callback) {
            if (Request.getPathInContext(request).equals("/unknown")) {
                return false;
            }
            response.setStatus(HttpStatus.NO_CONTENT_204);
            callback.succeeded();
            return true;
        }
    }

    @Test
    void shouldHandleDelayedRequests() throws Exception {
        // The clock is frozen, so all requests arrive at the same instant.
        AccessLimits limits = new AccessLimits(CONNECTIONS, 8, Duration.ofMinutes(1), 0, PER_SECOND);
        ConnectionLimiter limiter = new ConnectionLimiter(limits, () -> 0);
        Server server = new Server();
        LocalConnector connector = new LocalConnector(server);
        limiter.addTo(connector);
        server.addConnector(connector);
        server.setHandler(limiter.before(request -> false, new Responses()));
        server.start();
        try {
            for (int i = 0; i < RequestRate.BURST; i++) {
                assertThat(connector.getResponse("GET / HTTP/1.0\r\n\r\n")).startsWith("HTTP/1.1 204 ");
            }
            assertThat(limiter.rejectedConnections()).isEmpty();

            assertThat(connector.getResponse("GET / HTTP/1.0\r\n\r\n")).startsWith("HTTP/1.1 204 ");
            assertThat(connector.getResponse("GET /unknown HTTP/1.0\r\n\r\n")).startsWith("HTTP/1.1 404 ");

            assertThat(limiter.count(Reason.TOO_FAST)).isEqualTo(2);
        } finally {
            server.stop();
        }
    }
}
