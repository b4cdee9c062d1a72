package metrics;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.metrics.export.MicrometerMetrics;
import dev.rafthttp.metrics.export.PrometheusMetrics;
import dev.rafthttp.spi.TransportListener;
import dev.rafthttp.transport.JettyRaftTransport;
import io.micrometer.core.instrument.MeterRegistry;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

/** Reads our series from the actuator, with the metrics libraries that this version of Spring Boot selects. */
class ActuatorTest {
    private static final MemberId LOCAL = new MemberId(1);

    @EnableAutoConfiguration
    static class WithMicrometer {
        @Bean
        JettyRaftTransport transport(MeterRegistry registry) {
            return start(MicrometerMetrics.in(registry, LOCAL));
        }
    }

    @EnableAutoConfiguration
    static class WithPrometheus {
        /** Spring inspects the methods of a bean, so none of them may name a class that the client lacks. */
        @Bean
        PrometheusMetrics metrics(PrometheusRegistry registry) {
            return PrometheusMetrics.in(registry);
        }

        @Bean
        JettyRaftTransport transport(PrometheusMetrics metrics) {
            return start(metrics.of(LOCAL));
        }
    }

    @Test
    void shouldServeMetricsThroughMicrometer() throws IOException {
        assertServed(WithMicrometer.class, "rafthttp_round_trip_seconds_count{");
    }

    @Test
    void shouldServeMetricsThroughPrometheusClient() throws IOException {
        assertServed(WithPrometheus.class, "etcd_network_snapshot_send_inflights_total{To=\"2\"} 0");
    }

    private static JettyRaftTransport start(TransportListener metrics) {
        JettyRaftTransport transport = JettyRaftTransport.builder(LOCAL, new ClusterId(1))
                .listen("127.0.0.1", 0)
                .peer(new MemberId(2), "http://127.0.0.1:1")
                .listener(metrics)
                .build(envelope -> RaftCallback.ACCEPTED);
        transport.start();
        return transport;
    }

    private static void assertServed(Class<?> application, String series) throws IOException {
        try (ConfigurableApplicationContext context = SpringApplication.run(
                application,
                "--server.address=127.0.0.1",
                "--server.port=0",
                "--management.endpoints.web.exposure.include=prometheus")) {
            String port = context.getEnvironment().getProperty("local.server.port");
            URI actuator = URI.create("http://127.0.0.1:" + port + "/actuator/prometheus");
            try (InputStream response = actuator.toURL().openStream()) {
                String scrape = new String(response.readAllBytes(), UTF_8);

                for (String expected : List.of(
                        series,
                        "etcd_network_active_peers{Local=\"1\",Remote=\"2\"} 0",
                        "etcd_network_peer_sent_bytes_total{To=\"2\"} ",
                        "rafthttp_memory_limit_bytes ",
                        "jvm_memory_used_bytes{")) {
                    assertTrue(scrape.contains("\n" + expected), () -> "no " + expected + " in\n" + scrape);
                }
            }
        }
    }
}
