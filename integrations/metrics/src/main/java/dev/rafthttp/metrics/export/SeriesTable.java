package dev.rafthttp.metrics.export;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

/**
 * The series that exist now, and the sources of their values. The sources of one series are summed: in a relay several
 * transports send to one member, and etcd's labels do not tell them apart.
 *
 * <p>Any thread. Changed under its own lock, and read without one.
 */
final class SeriesTable {
    private final Map<Series, List<Supplier<Reading>>> sources = new ConcurrentHashMap<>();
    private final Listener listener;

    /** For a metrics library that must know each series before it reads it. Called under the table's lock. */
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
