package dev.rafthttp.admin.metrics;

import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.raft.RaftMetrics;
import dev.rafthttp.admin.raft.RaftObserver;
import dev.rafthttp.metrics.export.PrometheusMetrics;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.instrumentation.jvm.JvmMetrics;
import io.prometheus.metrics.model.registry.Collector;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/** Serves {@code GET /metrics} in the Prometheus text format. Thread-safe. */
public final class MetricsApi {
    public static final String PATH = "/metrics";

    private final PrometheusRegistry registry = new PrometheusRegistry();

    @SuppressWarnings("deprecation") // Its replacement is not in all supported versions.
    private final PrometheusTextFormatWriter writer = new PrometheusTextFormatWriter(false);

    private final boolean includesJvm;

    /** Registers the JVM metrics on first use, because registering them eagerly would slow down startup. */
    private static final class JvmRegistry {
        private static final PrometheusRegistry REGISTRY = new PrometheusRegistry();

        static {
            JvmMetrics.builder().register(REGISTRY);
        }
    }

    /**
     * @param transports the metrics of all transports
     * @param raft the source of the inferred Raft metrics
     * @param others additional collectors
     * @param rejected supplies the number of rejected API requests, by status code
     * @param includesJvm whether to export the JVM's metrics, whose listeners remain for as long as the JVM runs
     */
    public MetricsApi(
            PrometheusMetrics transports,
            RaftObserver raft,
            List<? extends Collector> others,
            Supplier<Map<Integer, Long>> rejected,
            boolean includesJvm) {
        this.includesJvm = includesJvm;
        registry.register(transports);
        registry.register(new RaftMetrics(raft));
        others.forEach(registry::register);
        registry.register(Collectors.counter(
                "rafthttp_rejected_api_requests_total",
                "Rejected HTTP API requests",
                counts -> rejected.get().forEach((status, requests) -> counts.add(requests, String.valueOf(status))),
                "status"));
    }

    public void handle(Request request, Response response, Callback callback) throws IOException {
        if (!Json.isAllowed(request, response, callback, "GET", "HEAD")) {
            return;
        }
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        writer.write(text, registry.scrape());
        if (includesJvm) {
            writer.write(text, JvmRegistry.REGISTRY.scrape());
        }
        response.setStatus(HttpStatus.OK_200);
        response.getHeaders().put(HttpHeader.CONTENT_TYPE, writer.getContentType());
        response.write(true, ByteBuffer.wrap(text.toByteArray()), callback);
    }
}
