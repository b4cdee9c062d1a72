package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.testkit.HttpProxy;
import dev.rafthttp.transport.fixture.TestMember;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

/**
 * Verifies that a peer that responds slowly to all requests, for example because of CPU load, is not mistaken for a
 * peer behind a buffering proxy.
 */
class OverloadedPeerIT extends ProxyFixture {
    private final List<String> requests = new CopyOnWriteArrayList<>();

    OverloadedPeerIT() throws IOException {
        super(builder -> TestMember.productionTimers(builder).streamTimeout(TIMEOUT));
        proxy.filter = (headers, body) -> requests.add(headers);
    }

    @Test
    void shouldKeepStreamingWhenDialsTimeOutDuringStall() {
        // Record only during the stall. Its connections resume one by one, so probes may then overtake a stream, and
        // the lane tries batches before it returns to streaming.
        proxy.filter = (headers, body) -> {
            if (warnings().isEmpty()) {
                requests.add(headers);
            }
        };
        proxy.tcp()
                .beforeResponse(
                        () -> await().atMost(TIMEOUT).until(() -> !warnings().isEmpty()));

        connect(HttpProxy.Chunked.PASSED);

        await().atMost(TIMEOUT).until(() -> areAttached(false));
        assertThat(warnings()).isNotEmpty().noneMatch(line -> line.contains("proxy"));
        assertThat(requests).isNotEmpty().noneMatch(request -> request.contains("/batch/"));
    }

    @Test
    void shouldKeepStreamingWhenPeerSlowsDownDuringRenewal() {
        AtomicInteger slowResponses = new AtomicInteger();
        proxy.tcp().beforeResponse(() -> {
            if (proxy.renewals.get() > 0) {
                LockSupport.parkNanos(Duration.ofMillis(250).toNanos());
                slowResponses.incrementAndGet();
            }
        });

        connect(HttpProxy.Chunked.PASSED);

        await().atMost(TIMEOUT).until(() -> proxy.endedStreams.get() >= 2);
        int before = slowResponses.get();
        await().atMost(TIMEOUT).until(() -> slowResponses.get() > before + 4);
        assertThat(warnings()).noneMatch(line -> line.contains("proxy"));
        assertThat(requests).noneMatch(request -> request.contains("/batch/"));
    }
}
