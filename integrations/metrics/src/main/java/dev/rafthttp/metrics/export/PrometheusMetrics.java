package dev.rafthttp.metrics.export;

import dev.rafthttp.MemberId;
import dev.rafthttp.spi.TransportListener;
import io.prometheus.metrics.model.registry.MetricType;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricFamilyDescriptor;
import io.prometheus.metrics.model.snapshots.MetricMetadata;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.prometheus.metrics.model.snapshots.UnknownSnapshot;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The metrics of transports for Prometheus, which docs/reference/metrics.md lists. Any thread.
 *
 * <p>Transports count in arrays of their own. Labels and snapshots are made when Prometheus asks. The series of a peer
 * disappear when the peer is removed, and so do those of a transport without peers.
 */
public final class PrometheusMetrics implements MultiCollector {
    private static final String TOTAL = "_total";

    private final Map<MemberId, TransportCounts> transports = new ConcurrentHashMap<>();

    /** Makes metrics that are in no registry yet. */
    public PrometheusMetrics() {}

    /**
     * Makes metrics, and adds them to a registry. A registry can have them only once; {@link #of} is for several
     * transports.
     *
     * @throws IllegalArgumentException if the registry has such metrics
     */
    public static PrometheusMetrics in(PrometheusRegistry registry) {
        PrometheusMetrics metrics = new PrometheusMetrics();
        registry.register(metrics);
        return metrics;
    }

    /**
     * The metrics of one transport, for its builder.
     *
     * @param local the transport's own member. A later transport of the same member replaces the earlier one
     */
    public TransportListener of(MemberId local) {
        TransportCounts counts = new TransportCounts(local, null);
        transports.put(local, counts);
        return counts;
    }

    @Override
    public MetricSnapshots collect() {
        List<TransportCounts.Counted> counted = transports.values().stream()
                .map(TransportCounts::counted)
                .flatMap(Optional::stream)
                .toList();
        return new MetricSnapshots(
                Metric.ALL.stream().map(metric -> snapshot(metric, counted)).toList());
    }

    private static MetricSnapshot snapshot(Metric metric, List<TransportCounts.Counted> counted) {
        Samples samples = new Samples();
        counted.forEach(transport -> metric.reader().accept(transport, samples));
        MetricMetadata metadata = metadata(metric);
        return switch (metric.type()) {
            case COUNTER ->
                new CounterSnapshot(
                        metadata,
                        samples.numbers().entrySet().stream()
                                .map(each -> CounterSnapshot.CounterDataPointSnapshot.builder()
                                        .labels(labels(metric, each.getKey()))
                                        .value(each.getValue())
                                        .build())
                                .toList());
            case GAUGE ->
                new GaugeSnapshot(
                        metadata,
                        samples.numbers().entrySet().stream()
                                .map(each -> GaugeSnapshot.GaugeDataPointSnapshot.builder()
                                        .labels(labels(metric, each.getKey()))
                                        .value(each.getValue())
                                        .build())
                                .toList());
            case HISTOGRAM ->
                new HistogramSnapshot(
                        metadata,
                        samples.durations().entrySet().stream()
                                .map(each -> HistogramSnapshot.HistogramDataPointSnapshot.builder()
                                        .labels(labels(metric, each.getKey()))
                                        .classicHistogramBuckets(ClassicHistogramBuckets.of(
                                                each.getValue().upperBounds(),
                                                each.getValue().counts()))
                                        .sum(each.getValue().seconds())
                                        .build())
                                .toList());
            default ->
                new UnknownSnapshot(
                        metadata,
                        samples.numbers().entrySet().stream()
                                .map(each -> UnknownSnapshot.UnknownDataPointSnapshot.builder()
                                        .labels(labels(metric, each.getKey()))
                                        .value(each.getValue())
                                        .build())
                                .toList());
        };
    }

    private static Labels labels(Metric metric, List<String> values) {
        return Labels.of(metric.labels(), values);
    }

    /** The library adds the suffix of counters itself. */
    private static MetricMetadata metadata(Metric metric) {
        boolean isCounter = metric.type() == MetricType.COUNTER;
        String name = metric.name();
        return new MetricMetadata(isCounter ? name.substring(0, name.length() - TOTAL.length()) : name, metric.help());
    }

    @Override
    public List<MetricFamilyDescriptor> getMetricFamilyDescriptors() {
        return Metric.ALL.stream()
                .map(metric -> MetricFamilyDescriptor.of(metric.type(), metadata(metric), metric.labels()))
                .toList();
    }

    @Override
    public String toString() {
        return "metrics of " + transports.values();
    }
}
