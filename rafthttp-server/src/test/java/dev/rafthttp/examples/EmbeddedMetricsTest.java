package dev.rafthttp.examples;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.TransportStatus;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.metrics.export.MicrometerMetrics;
import dev.rafthttp.metrics.export.PrometheusMetrics;
import dev.rafthttp.spi.TransportListener;
import dev.rafthttp.testkit.ClosedPort;
import dev.rafthttp.testkit.RawConnection;
import dev.rafthttp.tls.PeerTls;
import dev.rafthttp.transport.JettyRaftTransport;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Metrics;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.prometheus.metrics.exporter.httpserver.HTTPServer;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the metrics examples from the library guide. */
class EmbeddedMetricsTest {
    private static final String EXPIRY = "rafthttp_certificate_expiry_timestamp_seconds";
    private static final String LIMIT = "rafthttp_memory_limit_bytes";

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
    void shouldServeRegistryOverHttp() throws IOException {
        PrometheusRegistry registry = new PrometheusRegistry();
        try (JettyRaftTransport transport = JettyRaftTransport.builder(id, cluster)
                        .listener(PrometheusMetrics.in(registry).of(id))
                        .build(callback);
                HTTPServer server = HTTPServer.builder()
                        .hostname("127.0.0.1")
                        .port(0)
                        .registry(registry)
                        .buildAndStart()) {
            addPeer(transport);

            assertThat(RawConnection.exchange(
                            URI.create("http://127.0.0.1:" + server.getPort()), "GET /metrics HTTP/1.0\n\n"))
                    .contains("rafthttp_queued_messages{");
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

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldExportSharedBudgetAndCertificateOnceWhileTransportsRun(boolean usesMicrometer, @TempDir Path directory) {
        Exporter exporter = usesMicrometer ? micrometer() : prometheus();
        PeerTls tls = new TestCa("ca").mutual(directory, "member", "127.0.0.1");
        try (JettyRaftTransport first = exporter.start(1, builder -> builder.tls(tls));
                JettyRaftTransport second = exporter.start(2, builder -> builder.tls(tls));
                JettyRaftTransport separate = exporter.start(3, builder -> builder.maxMemoryBytes(8 << 20))) {
            TransportStatus status = first.status();
            double expiry = status.tls().expiry().get(TestCa.certFile(tls)).getEpochSecond();
            assertThat(exporter.values(EXPIRY)).containsExactly(expiry);
            assertThat(exporter.values(LIMIT))
                    .containsExactly((double) status.memory().limitBytes() + (8 << 20));
            assertThat(exporter.values("rafthttp_memory_used_bytes")).hasSize(1);

            closeAll(first, separate);
            assertThat(exporter.values(EXPIRY)).containsExactly(expiry);
            assertThat(exporter.values(LIMIT))
                    .containsExactly((double) second.status().memory().limitBytes());
        }
        assertThat(exporter.values(EXPIRY)).isEmpty();
        assertThat(exporter.values(LIMIT)).isEmpty();
    }

    private static void closeAll(JettyRaftTransport... transports) {
        List.of(transports).forEach(JettyRaftTransport::close);
    }

    /** @param gauges returns the value of each series of a gauge */
    private record Exporter(Function<MemberId, TransportListener> listeners, Function<String, Stream<Double>> gauges) {
        JettyRaftTransport start(long id, UnaryOperator<JettyRaftTransport.Builder> options) {
            MemberId member = new MemberId(id);
            JettyRaftTransport transport = options.apply(JettyRaftTransport.builder(member, new ClusterId(0xcafe)))
                    .listener(listeners.apply(member))
                    .build(new RecordingCallback());
            transport.start();
            return transport;
        }

        List<Double> values(String gauge) {
            return gauges.apply(gauge).toList();
        }
    }

    private static Exporter micrometer() {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        return new Exporter(
                id -> MicrometerMetrics.in(registry, id),
                name -> registry.find(name).gauges().stream().map(Gauge::value));
    }

    private static Exporter prometheus() {
        PrometheusRegistry registry = new PrometheusRegistry();
        return new Exporter(
                PrometheusMetrics.in(registry)::of,
                name -> registry.scrape(name::equals).stream()
                        .flatMap(gauge -> ((GaugeSnapshot) gauge).getDataPoints().stream())
                        .map(GaugeDataPointSnapshot::getValue));
    }
}
