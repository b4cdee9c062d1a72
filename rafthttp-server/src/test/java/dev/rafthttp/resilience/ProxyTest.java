package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.testkit.HttpProxy;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Tests a proxy that rejects chunked requests and bodies above 1 MB. */
class ProxyTest extends ProxyFixture {
    ProxyTest() throws IOException {
        super(builder -> builder);
    }

    @Test
    void shouldDetectProxyWhenProbeResponseLacksClusterId() {
        proxy.respondsToProbes = true;

        connect(HttpProxy.Chunked.REFUSED);

        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(warnings()).anyMatch(line -> line.contains("sending batches")));
    }

    @Test
    void shouldDeliverInOrderAndWarnOnceWhenProxyRejectsStreams() {
        connect(HttpProxy.Chunked.REFUSED);

        for (int i = 0; i < 100; i++) {
            send(i == 50 ? 4 << 20 : 100);
        }

        assertNothingLost();
        assertThat(areAttached(true)).isTrue();
        await().untilAsserted(
                        () -> assertThat(warnings()).singleElement().asString().contains("sending batches"));
    }
}
