package dev.rafthttp.metrics.export;

import dev.rafthttp.MemberId;
import dev.rafthttp.metrics.export.TransportCounts.Counted;
import dev.rafthttp.spi.TransportListener;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.prometheus.metrics.model.registry.MetricType;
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
        return new TransportCounts(local, new Meters(registry));
    }

    /**
     * Registers and removes the meters of each peer. Micrometer must know a meter before it asks for its value. So they
     * are registered when the peer is added, and when something is counted for the first time. Any thread. Guarded by
     * its own lock.
     */
    private static final class Meters implements TransportCounts.Listener {
        private final MeterRegistry registry;
        private final Map<MemberId, Map<Series, Meter>> byPeer = new HashMap<>();

        /** One meter: a metric with values for its labels. */
        private record Series(Metric metric, List<String> labels) {
            Tags tags() {
                return Tags.of(IntStream.range(0, labels.size())
                        .mapToObj(i -> Tag.of(metric.labels().get(i), labels.get(i)))
                        .toList());
            }

            String name(String suffix) {
                String name = metric.name();
                return name.endsWith(suffix) ? name.substring(0, name.length() - suffix.length()) : name;
            }

            double number(Supplier<Counted> counted) {
                return read(metric, counted.get()).numbers().getOrDefault(labels, 0.0);
            }

            Durations.Counted durations(Supplier<Counted> counted) {
                return read(metric, counted.get()).durations().getOrDefault(labels, Durations.Counted.NONE);
            }
        }

        Meters(MeterRegistry registry) {
            this.registry = registry;
        }

        private static Samples read(Metric metric, Counted counted) {
            Samples samples = new Samples();
            metric.reader().accept(counted, samples);
            return samples;
        }

        @Override
        public synchronized void appeared(MemberId peer, Supplier<Counted> counted) {
            Map<Series, Meter> known = byPeer.computeIfAbsent(peer, any -> new HashMap<>());
            Counted now = counted.get();
            for (Metric metric : Metric.ALL) {
                Samples samples = read(metric, now);
                samples.numbers()
                        .keySet()
                        .forEach(labels ->
                                known.computeIfAbsent(new Series(metric, labels), series -> register(series, counted)));
                samples.durations()
                        .keySet()
                        .forEach(labels ->
                                known.computeIfAbsent(new Series(metric, labels), series -> register(series, counted)));
            }
        }

        /** Micrometer refers to the second argument only weakly, so the functions use and keep what they capture. */
        private Meter register(Series series, Supplier<Counted> counted) {
            MetricType type = series.metric().type();
            if (type == MetricType.HISTOGRAM) {
                return FunctionTimer.builder(
                                series.name("_seconds"),
                                counted,
                                any -> series.durations(counted).count(),
                                any -> series.durations(counted).seconds(),
                                TimeUnit.SECONDS)
                        .tags(series.tags())
                        .description(series.metric().help())
                        .register(registry);
            }
            if (type == MetricType.COUNTER) {
                return FunctionCounter.builder(series.name("_total"), counted, any -> series.number(counted))
                        .tags(series.tags())
                        .description(series.metric().help())
                        .register(registry);
            }
            return Gauge.builder(series.metric().name(), () -> series.number(counted))
                    .tags(series.tags())
                    .description(series.metric().help())
                    .register(registry);
        }

        @Override
        public synchronized void removed(MemberId peer) {
            Map<Series, Meter> gone = byPeer.remove(peer);
            if (gone != null) {
                gone.values().forEach(registry::remove);
            }
        }

        @Override
        public synchronized String toString() {
            return "meters of the peers " + byPeer.keySet();
        }
    }
}
