package dev.rafthttp.metrics.export;

import dev.rafthttp.MemberId;
import dev.rafthttp.spi.TransportListener;
import io.prometheus.metrics.model.registry.MetricType;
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
import io.prometheus.metrics.model.snapshots.MetricFamilyDescriptor;
import io.prometheus.metrics.model.snapshots.MetricMetadata;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.prometheus.metrics.model.snapshots.UnknownSnapshot;
import io.prometheus.metrics.model.snapshots.UnknownSnapshot.UnknownDataPointSnapshot;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Exports the transport metrics listed in docs/reference/metrics.md to Prometheus. Thread-safe.
 *
 * <p>A peer's time series are removed when the peer is removed. A transport's time series are removed when its last
 * peer is removed.
 */
public final class PrometheusMetrics implements MultiCollector {
    private final SeriesTable table = new SeriesTable(new SeriesTable.Listener() {});

    /** Creates an unregistered collector. */
    public PrometheusMetrics() {}

    /**
     * Creates and registers a collector. A registry can contain only one such collector, so transports that use the
     * same registry must share the collector.
     *
     * @throws IllegalArgumentException if the metrics are already registered
     */
    public static PrometheusMetrics in(PrometheusRegistry registry) {
        PrometheusMetrics metrics = new PrometheusMetrics();
        registry.register(metrics);
        return metrics;
    }

    /**
     * Returns a listener that publishes one transport's metrics; pass it to the transport's builder.
     *
     * @param local the transport's local member
     */
    public TransportListener of(MemberId local) {
        return new TransportMeters(local, table);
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
        return switch (metric.type) {
            case COUNTER ->
                new CounterSnapshot(
                        metadata,
                        points(series, (labels, now) -> new CounterDataPointSnapshot(now.value(), labels, null, 0)));
            case GAUGE ->
                new GaugeSnapshot(
                        metadata,
                        points(series, (labels, now) -> new GaugeDataPointSnapshot(now.value(), labels, null)));
            case HISTOGRAM -> new HistogramSnapshot(metadata, points(series, PrometheusMetrics::histogram));
            default ->
                new UnknownSnapshot(
                        metadata,
                        points(series, (labels, now) -> new UnknownDataPointSnapshot(now.value(), labels, null)));
        };
    }

    private <T> List<T> points(List<Series> all, BiFunction<Labels, Reading, T> point) {
        return all.stream()
                .map(series ->
                        point.apply(Labels.of(series.metric().labelNames(), series.labels()), table.read(series)))
                .toList();
    }

    private static HistogramDataPointSnapshot histogram(Labels labels, Reading reading) {
        Map<Double, Long> buckets = new TreeMap<>(reading.buckets());
        // A histogram needs the +Inf bucket, which is missing if the series was removed concurrently.
        buckets.putIfAbsent(Double.POSITIVE_INFINITY, 0L);
        return HistogramDataPointSnapshot.builder()
                .labels(labels)
                .classicHistogramBuckets(
                        ClassicHistogramBuckets.of(List.copyOf(buckets.keySet()), List.copyOf(buckets.values())))
                .sum(reading.value())
                .build();
    }

    private static MetricMetadata metadata(Metric metric) {
        String name = metric.type == MetricType.COUNTER ? metric.nameWithout("_total") : metric.fullName;
        return new MetricMetadata(name, metric.help);
    }

    @Override
    public List<MetricFamilyDescriptor> getMetricFamilyDescriptors() {
        return Stream.of(Metric.values())
                .map(metric -> MetricFamilyDescriptor.of(metric.type, metadata(metric), metric.labelNames()))
                .toList();
    }
}
