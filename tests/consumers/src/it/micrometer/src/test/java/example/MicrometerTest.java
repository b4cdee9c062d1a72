package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.metrics.export.MicrometerMetrics;
import dev.rafthttp.transport.JettyRaftTransport;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.junit.jupiter.api.Test;

class MicrometerTest {
    @Test
    void shouldExportMetricsWithoutPrometheusClient() {
        assertThrows(
                ClassNotFoundException.class,
                () -> Class.forName("io.prometheus.metrics.model.registry.PrometheusRegistry"));
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        MemberId local = new MemberId(1);

        try (RaftTransport transport = JettyRaftTransport.builder(local, new ClusterId(1))
                .peer(new MemberId(2), "http://127.0.0.1:1")
                .listener(MicrometerMetrics.in(registry, local))
                .build(envelope -> RaftCallback.ACCEPTED)) {
            transport.start();

            assertEquals(0, registry.get("etcd_network_active_peers").gauge().value());
        }
    }
}
