package dev.rafthttp.metrics.export;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

/**
 * Maps the active series to their value sources. Sources of the same series are summed, because a relay has several
 * transports that send to one member and etcd's labels do not distinguish them.
 *
 * <p>Thread-safe. Reads are lock-free; writes synchronize on the table.
 */
final class SeriesTable {
    private final Map<Series, List<Supplier<Reading>>> sources = new ConcurrentHashMap<>();
    private final Listener listener;

    /**
     * Notifies metrics libraries that require series to be registered up front. Called while holding the table's lock.
     */
    interface Listener {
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
            listener.added(series, () -> read(series));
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

    Reading read(Series series) {
        return sources.getOrDefault(series, List.of()).stream()
                .map(Supplier::get)
                .reduce(Reading.of(0), Reading::plus);
    }
}
