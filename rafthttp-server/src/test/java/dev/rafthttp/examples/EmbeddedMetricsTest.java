package dev.rafthttp.examples;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.metrics.export.MicrometerMetrics;
import dev.rafthttp.metrics.export.PrometheusMetrics;
import dev.rafthttp.testkit.ClosedPort;
import dev.rafthttp.transport.JettyRaftTransport;
import io.micrometer.core.instrument.Metrics;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Runs the metrics examples from the library guide. */
class EmbeddedMetricsTest {

    private final RaftCallback callback = new RecordingCallback();
    private final MemberId id = new MemberId(1);
    private final ClusterId cluster = new ClusterId(0xcafe);

    private static void addPeer(JettyRaftTransport transport) {
        transport.start();
        transport.addPeer(MemberId.parse("2"), List.of(ClosedPort.URL));
    }

    @Test
    void shouldExportToPrometheusRegistry() {
        PrometheusRegistry registry = PrometheusRegistry.defaultRegistry;
        try (JettyRaftTransport transport = JettyRaftTransport.builder(id, cluster)
                .listener(PrometheusMetrics.in(registry).of(id))
                .build(callback)) {
            addPeer(transport);

            assertThat(registry.scrape().stream()
                            .filter(metric -> !metric.getDataPoints().isEmpty())
                            .map(metric -> metric.getMetadata().getName()))
                    .contains("etcd_network_active_peers", "rafthttp_queued_messages");
        } finally {
            registry.clear();
        }
    }

    @Test
    void shouldExportToMicrometerRegistry() {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        Metrics.addRegistry(registry);
        try (JettyRaftTransport transport = JettyRaftTransport.builder(id, cluster)
                .listener(MicrometerMetrics.in(Metrics.globalRegistry, id))
                .build(callback)) {
            addPeer(transport);

            assertThat(registry.get("etcd_network_active_peers")
                            .tags("Local", "1", "Remote", "2")
                            .gauge()
                            .value())
                    .isZero();
        } finally {
            Metrics.removeRegistry(registry);
        }
        assertThat(Metrics.globalRegistry.getMeters()).isEmpty();
    }
}
