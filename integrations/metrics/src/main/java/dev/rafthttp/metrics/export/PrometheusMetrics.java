package dev.rafthttp.metrics.export;

import dev.rafthttp.MemberId;
import dev.rafthttp.spi.TransportListener;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricMetadata;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.prometheus.metrics.model.snapshots.PrometheusNaming;
import io.prometheus.metrics.model.snapshots.UnknownSnapshot;
import io.prometheus.metrics.model.snapshots.UnknownSnapshot.UnknownDataPointSnapshot;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Exports the transport metrics listed in docs/reference/metrics.md to Prometheus. Thread-safe.
 *
 * <p>A peer's time series are removed when the peer is removed, and a transport's when it is closed.
 */
// The application selects the client's version. Use only what 1.3 has, which excludes MetricType and the descriptors.
@SuppressWarnings("exports") // The client is optional, so users of this class must require it themselves.
public final class PrometheusMetrics implements MultiCollector {
    private final SeriesTable table = new SeriesTable(new SeriesTable.Listener() {});
    private final ProcessMeters process = new ProcessMeters(table);

    /** Creates an unregistered collector. */
    public PrometheusMetrics() {}

    /**
     * Creates and registers a collector. A registry can contain only one such collector, so transports that use the
     * same registry must share the collector.
     *
     * @throws IllegalArgumentException if the registry already has such a collector
     */
    public static PrometheusMetrics in(PrometheusRegistry registry) {
        PrometheusMetrics metrics = new PrometheusMetrics();
        try {
            registry.register(metrics);
        } catch (IllegalArgumentException | IllegalStateException e) {
            throw new IllegalArgumentException(
                    "cannot register duplicate metrics; call PrometheusMetrics.in once for each registry, and share the"
                            + " result",
                    e);
        }
        return metrics;
    }

    /**
     * Returns a listener that publishes one transport's metrics; pass it to the transport's builder.
     *
     * @param local the transport's local member
     */
    public TransportListener of(MemberId local) {
        return new TransportMeters(local, process);
    }

    /**
     * Also exports the expiry of certificates that no transport uses, such as those of an HTTP API.
     *
     * @param expiry returns the current expiry of each file, without blocking. Called during scrapes. The set of files
     *     must not change
     */
    public void addCertificates(Supplier<Map<Path, Instant>> expiry) {
        process.addCertificates(expiry);
    }

    @Override
    public MetricSnapshots collect() {
        Map<Metric, List<Series>> byMetric = table.series().stream().collect(Collectors.groupingBy(Series::metric));
        return new MetricSnapshots(Stream.of(Metric.values())
                .map(metric -> snapshot(metric, byMetric.getOrDefault(metric, List.of())))
                .toList());
    }

    private MetricSnapshot snapshot(Metric metric, List<Series> series) {
        MetricMetadata metadata = metadata(metric);
        return switch (typeOf(metric)) {
            case COUNTER ->
                new CounterSnapshot(
                        metadata,
                        points(series, (labels, now) -> new CounterDataPointSnapshot(now.value(), labels, null, 0)));
            case GAUGE ->
                new GaugeSnapshot(
                        metadata,
                        points(series, (labels, now) -> new GaugeDataPointSnapshot(now.value(), labels, null)));
            case HISTOGRAM -> new HistogramSnapshot(metadata, points(series, PrometheusMetrics::histogram));
            case UNTYPED ->
                new UnknownSnapshot(
                        metadata,
                        points(series, (labels, now) -> new UnknownDataPointSnapshot(now.value(), labels, null)));
        };
    }

    private <T> List<T> points(List<Series> all, BiFunction<Labels, Reading, T> point) {
        return all.stream()
                .flatMap(series -> table
                        .read(series)
                        .map(now -> point.apply(Labels.of(series.metric().labelNames(), series.labels()), now))
                        .stream())
                .toList();
    }

    private static HistogramDataPointSnapshot histogram(Labels labels, Reading reading) {
        Map<Double, Long> buckets = new TreeMap<>(reading.buckets());
        return HistogramDataPointSnapshot.builder()
                .labels(labels)
                .classicHistogramBuckets(
                        ClassicHistogramBuckets.of(List.copyOf(buckets.keySet()), List.copyOf(buckets.values())))
                .sum(reading.value())
                .build();
    }

    /** Older clients allow the suffix {@code _total} only for a counter. The name matters more than the type. */
    private static Metric.Type typeOf(Metric metric) {
        return PrometheusNaming.isValidMetricName(metric.fullName) ? metric.type : Metric.Type.COUNTER;
    }

    private static MetricMetadata metadata(Metric metric) {
        String name = typeOf(metric) == Metric.Type.COUNTER ? metric.nameWithout("_total") : metric.fullName;
        return new MetricMetadata(name, metric.help);
    }

    @Override
    @SuppressWarnings("deprecation") // Its replacement is not in all supported versions.
    public List<String> getPrometheusNames() {
        return Stream.of(Metric.values())
                .map(metric -> metadata(metric).getPrometheusName())
                .toList();
    }

    /**
     * Returns true for every instance of this class, so that a registry rejects a second one. Newer registries do not
     * compare the names, and would instead fail every scrape.
     */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof PrometheusMetrics;
    }

    @Override
    public int hashCode() {
        return PrometheusMetrics.class.hashCode();
    }
}
