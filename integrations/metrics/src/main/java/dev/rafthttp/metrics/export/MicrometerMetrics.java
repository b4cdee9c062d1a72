package dev.rafthttp.metrics.export;

import dev.rafthttp.MemberId;
import dev.rafthttp.spi.TransportListener;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * The metrics of a transport for Micrometer. Their names are those of docs/reference/metrics.md, without the suffixes
 * {@code _total} of counters and {@code _seconds} of histograms, which Micrometer's registry for Prometheus adds.
 * Histograms have a count and a sum, but no buckets.
 */
@SuppressWarnings("exports") // Micrometer is optional: whoever uses this class requires it.
public final class MicrometerMetrics {
    private MicrometerMetrics() {}

    /**
     * The metrics of one transport, for its builder. Several transports need a registry each, because etcd's labels do
     * not tell them apart.
     *
     * @param local the transport's own member
     */
    public static TransportListener in(MeterRegistry registry, MemberId local) {
        return new TransportMeters(local, new SeriesTable(new Meters(registry)));
    }

    /** Keeps a meter registered for each series. Guarded by the lock of the table. */
    private static final class Meters implements SeriesTable.Listener {
        private final MeterRegistry registry;
        private final Map<Series, Meter> meters = new HashMap<>();

        Meters(MeterRegistry registry) {
            this.registry = registry;
        }

        @Override
        public void added(Series series, Supplier<Reading> value) {
            meters.put(series, register(series.metric(), tags(series), value));
        }

        @Override
        public void removed(Series series) {
            Meter meter = meters.remove(series);
            if (meter != null) {
                registry.remove(meter);
            }
        }

        /** Micrometer refers to the second argument only weakly, so the functions capture it. */
        private Meter register(Metric metric, List<Tag> tags, Supplier<Reading> value) {
            return switch (metric.type) {
                case HISTOGRAM ->
                    FunctionTimer.builder(
                                    metric.nameWithout("_seconds"),
                                    value,
                                    any -> value.get().count(),
                                    any -> value.get().value(),
                                    TimeUnit.SECONDS)
                            .tags(tags)
                            .description(metric.help)
                            .register(registry);
                case COUNTER ->
                    FunctionCounter.builder(
                                    metric.nameWithout("_total"),
                                    value,
                                    any -> value.get().value())
                            .tags(tags)
                            .description(metric.help)
                            .register(registry);
                default ->
                    Gauge.builder(metric.fullName, () -> value.get().value())
                            .tags(tags)
                            .description(metric.help)
                            .register(registry);
            };
        }

        private static List<Tag> tags(Series series) {
            List<String> names = series.metric().labelNames();
            return IntStream.range(0, names.size())
                    .mapToObj(i -> Tag.of(names.get(i), series.labels().get(i)))
                    .toList();
        }
    }
}
