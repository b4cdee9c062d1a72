package dev.rafthttp.admin.metrics;

import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.model.registry.Collector;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Creates Prometheus collectors that read their values from callbacks at scrape time. */
public final class Collectors {
    private Collectors() {}

    public static Collector gauge(String name, String help, LongSupplier value) {
        return GaugeWithCallback.builder()
                .name(name)
                .help(help)
                .callback(gauge -> gauge.call((double) value.getAsLong()))
                .build();
    }

    public static Collector counter(String name, String help, LongSupplier value) {
        return counter(name, help, counts -> counts.add(value.getAsLong()));
    }

    /** Receives the samples of a labeled counter. */
    @FunctionalInterface
    public interface Counts {
        /** Adds a sample with one value per label. */
        void add(long count, String... labels);
    }

    /**
     * Creates a labeled counter.
     *
     * @param values emits the samples on each scrape
     */
    public static Collector counter(String name, String help, Consumer<Counts> values, String... labels) {
        return CounterWithCallback.builder()
                .name(name)
                .help(help)
                .labelNames(labels)
                .callback(counter -> values.accept((count, labelValues) -> counter.call((double) count, labelValues)))
                .build();
    }

    /** Creates the counter for peer port connections that were closed because of a limit. */
    public static Collector rejectedPeerConnections(Supplier<? extends Map<String, Long>> byReason) {
        return counter(
                "rafthttp_rejected_peer_connections_total",
                "Number of incoming peer connections closed because a limit was exceeded",
                counts -> byReason.get().forEach((reason, connections) -> counts.add(connections, reason)),
                "reason");
    }
}
