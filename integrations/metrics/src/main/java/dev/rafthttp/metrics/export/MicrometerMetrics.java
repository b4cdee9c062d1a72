package dev.rafthttp.metrics.export;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.MemberId;
import dev.rafthttp.spi.TransportListener;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import java.lang.ref.WeakReference;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Exports transport metrics to Micrometer. The names match docs/reference/metrics.md, minus the {@code _total} and
 * {@code _seconds} suffixes that Micrometer's Prometheus registry appends to counters and histograms. Histograms have a
 * count and a sum, but no buckets.
 */
@SuppressWarnings("exports") // Micrometer is optional, so users of this class must require it themselves.
public final class MicrometerMetrics {
    /**
     * Lets the transports of a registry share the series that do not name a transport. The values are weak because they
     * refer to their registries. The listeners keep them alive.
     */
    @GuardedBy("MicrometerMetrics.class") private static final Map<MeterRegistry, WeakReference<ProcessMeters>> BY_REGISTRY = new WeakHashMap<>();

    private MicrometerMetrics() {}

    /**
     * Returns a listener that publishes one transport's metrics; pass it to the transport's builder. Several transports
     * may use the same registry. Thread-safe.
     *
     * @param local the transport's local member
     */
    public static synchronized TransportListener in(MeterRegistry registry, MemberId local) {
        WeakReference<ProcessMeters> known = BY_REGISTRY.get(registry);
        ProcessMeters process = known == null ? null : known.get();
        if (process == null) {
            process = new ProcessMeters(new SeriesTable(new Meters(registry)));
            BY_REGISTRY.put(registry, new WeakReference<>(process));
        }
        return new TransportMeters(local, process);
    }

    /** Registers one meter per series. Its state is guarded by the {@code SeriesTable} lock. */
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

        /**
         * Registers a meter. Micrometer holds only a weak reference to {@code value}, so the lambdas capture {@code
         * value} to keep it from being garbage collected.
         */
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
                case GAUGE, UNTYPED ->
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
