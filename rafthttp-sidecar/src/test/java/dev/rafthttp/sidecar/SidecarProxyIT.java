package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import dev.rafthttp.sidecar.fixture.SidecarPair;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.testkit.TunnelProxy;
import org.junit.jupiter.api.Test;

class SidecarProxyIT extends SidecarPair {
    @Test
    void shouldShowBatchingInStatusAndMetricsWhenProxyBlocksStreams() throws Exception {
        TunnelProxy proxy = new TunnelProxy();
        running.add(proxy);
        proxy.blockStreams();
        b();
        a(Sidecars.withForwardProxy(optionsOfA(), proxy.url()));
        awaitStreams();
        sendUntilReceived(1);

        JsonObject lanes = firstPeerOf(nodeA).getAsJsonObject("lanes");
        assertThat(lanes.getAsJsonObject("message").get("batched").getAsBoolean())
                .isTrue();
        assertThat(lanes.getAsJsonObject("pipeline").get("batched").getAsBoolean())
                .isFalse();
        assertThat(get(nodeA.resolve("/metrics")).body())
                .containsPattern("rafthttp_stream_batched\\{lane=\"message\".*} 1");
    }
}
