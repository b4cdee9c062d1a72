package dev.rafthttp.examples;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.metrics.export.MicrometerMetrics;
import dev.rafthttp.metrics.export.PrometheusMetrics;
import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.transport.JettyRaftTransport;
import io.micrometer.core.instrument.Metrics;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The lines about metrics in the document about embedding are in this class, and do what the document says. */
class EmbeddedMetricsTest {
    private static final Path PAGE = Checkout.resolve("docs/guides/library.md");
    private static final Path THIS =
            Path.of("src", "test", "java", "dev", "rafthttp", "examples", "EmbeddedMetricsTest.java");
    private static final Pattern BLOCK = Pattern.compile("```java\n([^`]*Metrics[^`]*)```");

    private final RaftCallback callback = new RecordingCallback();
    private final MemberId id = new MemberId(1);
    private final ClusterId cluster = new ClusterId(0xcafe);

    private static void addPeer(JettyRaftTransport transport) {
        transport.start();
        transport.addPeer(MemberId.parse("2"), List.of(URI.create("http://127.0.0.1:1")));
    }

    @Test
    void shouldShowLinesThatCompile() throws IOException {
        String source = Files.readString(THIS).replaceAll("\\s+", " ");
        Matcher blocks = BLOCK.matcher(Files.readString(PAGE));

        assertThat(blocks.results().map(block -> block.group(1).strip().replaceAll("\\s+", " ")))
                .hasSize(2)
                .allSatisfy(block -> assertThat(source).contains(block));
    }

    @Test
    void shouldHaveMetricsInTheRegistryOfPrometheus() {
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
    void shouldHaveMetersInTheRegistryOfMicrometer() {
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
