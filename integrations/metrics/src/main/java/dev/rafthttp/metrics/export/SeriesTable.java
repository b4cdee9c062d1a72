package dev.rafthttp.metrics.export;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

/**
 * Maps each active time series to the sources of its value. If a series has several sources, their values are summed.
 * This happens in a relay, where several transports send to the same member and etcd's labels do not distinguish the
 * transports.
 *
 * <p>Thread-safe. Reads are lock-free; writes synchronize on the table.
 */
final class SeriesTable {
    private final Map<Series, List<Supplier<Reading>>> sources = new ConcurrentHashMap<>();
    private final Listener listener;

    /**
     * Notified when a series is added or removed, for metrics libraries that require explicit registration. Called
     * while holding the table's lock.
     */
    interface Listener {
        /** The value is NaN once the series has been removed. */
        default void added(Series series, Supplier<Reading> value) {}

        default void removed(Series series) {}
    }

    SeriesTable(Listener listener) {
        this.listener = listener;
    }

    synchronized void add(Series series, Supplier<Reading> source) {
        List<Supplier<Reading>> all = sources.computeIfAbsent(series, any -> new CopyOnWriteArrayList<>());
        all.add(source);
        if (all.size() == 1) {
            listener.added(series, () -> read(series).orElse(Reading.of(Double.NaN)));
        }
    }

    synchronized void remove(Series series, Supplier<Reading> source) {
        List<Supplier<Reading>> all = sources.get(series);
        if (all != null && all.remove(source) && all.isEmpty()) {
            sources.remove(series);
            listener.removed(series);
        }
    }

    Set<Series> series() {
        return sources.keySet();
    }

    /** Returns empty if the series has been removed. */
    Optional<Reading> read(Series series) {
        return sources.getOrDefault(series, List.of()).stream()
                .map(Supplier::get)
                .reduce(Reading::plus);
    }
}
