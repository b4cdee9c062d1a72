package dev.rafthttp.admin.metrics;

import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.model.registry.Collector;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Makes metrics of numbers that are counted elsewhere, and are read when Prometheus asks. */
public final class Collectors {
    private Collectors() {}

    /** A number that goes up and down. */
    public static Collector gauge(String name, String help, LongSupplier value) {
        return GaugeWithCallback.builder()
                .name(name)
                .help(help)
                .callback(gauge -> gauge.call((double) value.getAsLong()))
                .build();
    }

    /** A count. */
    public static Collector counter(String name, String help, LongSupplier value) {
        return counter(name, help, counts -> counts.add(value.getAsLong()));
    }

    /** Receives counts. */
    @FunctionalInterface
    public interface Counts {
        /** Receives a count, with a value for each label. */
        void add(long count, String... labels);
    }

    /**
     * Counts by the values of labels.
     *
     * @param values tells each count
     */
    public static Collector counter(String name, String help, Consumer<Counts> values, String... labels) {
        return CounterWithCallback.builder()
                .name(name)
                .help(help)
                .labelNames(labels)
                .callback(counter -> values.accept((count, ofCount) -> counter.call((double) count, ofCount)))
                .build();
    }

    /** The connections to peer ports that were closed because of limits. */
    public static Collector refusedConnections(Supplier<? extends Map<String, Long>> byReason) {
        return counter(
                "rafthttp_refused_connections_total",
                "Connections of peers and unauthenticated clients that were closed because of a limit",
                counts -> byReason.get().forEach((reason, connections) -> counts.add(connections, reason)),
                "reason");
    }
}
