package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.HttpProxy;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests proxy behavior that is detected only after a timeout. */
@Tag("network")
class ProxyIT extends ProxyFixture {
    ProxyIT() throws IOException {
        super(builder -> builder.unreachableTimeout(Duration.ofSeconds(5))
                .streamTimeout(Duration.ofSeconds(5))
                .proxiedStreamAge(Duration.ofSeconds(1)));
    }

    @Test
    void shouldUseBatchesOnlyWhileProxyBuffersStreams() {
        connect(HttpProxy.Chunked.BUFFERED);
        send(4 << 20);
        sendUntil(() -> areAttached(true) && !warnings().isEmpty());
        assertNothingLost();

        proxy.chunked = HttpProxy.Chunked.PASSED;
        sendUntil(() -> areAttached(false));
        send(4 << 20);

        assertNothingLost();
        assertThat(warnings()).singleElement().asString().contains("sending batches", "proxy_request_buffering off");
    }

    @Test
    void shouldKeepBatchesWhenNewStreamIsAcceptedButNotAcknowledged() {
        proxy.filter = (headers, body) -> {
            if (headers.contains("/batch/") && areAttached(true)) {
                proxy.chunked = HttpProxy.Chunked.HEADERS_ONLY;
            }
        };
        connect(HttpProxy.Chunked.REFUSED);

        sendUntil(() -> proxy.renewals.get() >= 3);

        assertThat(areAttached(true)).isTrue();
        assertNothingLost();
    }

    @Test
    void shouldNotLoseMessagesWhenProxyLimitsRequestDuration() {
        proxy.maxAge = Duration.ofSeconds(4);
        connect(HttpProxy.Chunked.PASSED);

        // Wait for six streams per lane, which together last longer than the proxy's maximum request age.
        sendUntil(() -> proxy.endedStreams.get() >= 12);

        assertNothingLost();
        assertThat(warnings()).isEmpty();
    }
}
