package dev.rafthttp.admin.metrics;

import dev.rafthttp.TlsStatus;
import dev.rafthttp.internal.memory.MemoryBudget;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.model.registry.Collector;
import java.util.HashMap;
import java.util.List;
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

    /** Creates the gauges for the process's memory budget. */
    public static List<Collector> memory() {
        MemoryBudget budget = MemoryBudget.ofProcess();
        return List.of(
                gauge(
                        "rafthttp_memory_used_bytes",
                        "Memory used by queued and in-flight messages and their buffers",
                        budget::usedBytes),
                gauge("rafthttp_memory_limit_bytes", "Size of the memory budget", budget::maxBytes));
    }

    /** Creates the gauge for the earliest expiry in the chain of each certificate file. */
    public static Collector certificateExpiry(Supplier<List<TlsStatus>> statuses) {
        return GaugeWithCallback.builder()
                .name("rafthttp_certificate_expiry_timestamp_seconds")
                .help("Unix time of the earliest expiry among the certificate in the file and its issuers")
                .labelNames("file")
                .callback(gauge -> {
                    Map<String, Long> earliest = new HashMap<>();
                    for (TlsStatus status : statuses.get()) {
                        status.expiry()
                                .forEach((file, time) ->
                                        earliest.merge(file.toString(), time.getEpochSecond(), Math::min));
                    }
                    earliest.forEach((file, seconds) -> gauge.call(seconds.doubleValue(), file));
                })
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
