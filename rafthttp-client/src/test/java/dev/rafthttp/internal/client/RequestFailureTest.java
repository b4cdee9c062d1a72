package dev.rafthttp.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Dialect;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.internal.client.connector.AnyHostClient;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.LogLines;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.client.transport.HttpClientTransportOverHTTP;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/** Tests, in virtual time, that probing and dialing continue after an exception. */
@ExpectedErrors({"IllegalStateException: broken", "OutOfMemoryError: full", "StackOverflowError: deep"})
class RequestFailureTest {
    private static final Duration INTERVAL = Duration.ofSeconds(5);

    static final List<Throwable> FAILURES =
            List.of(new IllegalStateException("broken"), new StackOverflowError("deep"), new OutOfMemoryError("full"));

    private final PeerFixture fixture = new PeerFixture();
    private final AtomicInteger requests = new AtomicInteger();

    private final PeerEnvironment environment = fixture.environment(builder -> builder.probeInterval(INTERVAL));
    private final Peer peer = new Peer(
            environment,
            Transports.REMOTE,
            List.of(Transports.NOWHERE),
            Dialect.PUSH,
            false,
            (url, message, outcome) -> outcome.failed(new IllegalStateException("unexpected post")));

    private Prober prober(HttpClient http) {
        return new Prober(environment, http, peer, () -> false);
    }

    private AnyHostClient throwing(Throwable failure) {
        return new ThrowingClient(failure);
    }

    private final class ThrowingClient extends AnyHostClient {
        private final Throwable failure;

        ThrowingClient(Throwable failure) {
            super(new HttpClientTransportOverHTTP());
            this.failure = failure;
        }

        @Override
        public Request newRequest(URI uri) {
            requests.incrementAndGet();
            if (failure instanceof Error error) {
                throw error;
            }
            throw (RuntimeException) failure;
        }

        /** Does nothing, because the client was never started. */
        @Override
        public void close() {}
    }

    @ParameterizedTest
    @FieldSource("FAILURES")
    void shouldKeepProbingWhenProbeThrows(Throwable failure) {
        try (LogLines log = LogLines.of(Prober.class)) {
            prober(throwing(failure)).start();
            fixture.scheduler.advance(INTERVAL);
            assertThat(requests).hasValue(1);

            fixture.scheduler.advance(INTERVAL.multipliedBy(3));

            assertThat(requests).hasValue(4);
            assertThat(log.texts())
                    .hasSize(4)
                    .allSatisfy(line -> assertThat(line).isEqualTo("failed to probe peer b2 at " + Transports.NOWHERE));
        }
    }

    @Test
    void shouldStopProbingWhenClosedAfterProbeThrows() {
        try (LogLines log = LogLines.of(Prober.class)) {
            Prober prober = prober(throwing(new IllegalStateException("broken")));
            prober.start();
            fixture.scheduler.advance(INTERVAL);

            prober.close();
            fixture.scheduler.advance(INTERVAL.multipliedBy(3));

            assertThat(requests).hasValue(1);
            assertThat(log.texts()).hasSize(1);
        }
    }

    @ParameterizedTest
    @FieldSource("FAILURES")
    void shouldRedialWhenDialThrows(Throwable failure) {
        RequestHeaders headers = new RequestHeaders(environment);
        try (LogLines log = LogLines.named("dev.rafthttp.internal.peer.dial.StreamDialer")) {
            peer.newDialers(new HttpConnector(environment, throwing(failure), headers, peer))
                    .start();
            assertThat(requests).hasValue(2);

            fixture.scheduler.advance(environment.config().timers().redial().max());

            assertThat(requests).hasValueGreaterThanOrEqualTo(4);
            assertThat(log.texts()).contains("unexpected error while dialing the message stream to peer b2");
        }
    }
}
