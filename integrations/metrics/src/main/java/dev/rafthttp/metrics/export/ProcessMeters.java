package dev.rafthttp.metrics.export;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.TransportStatus.Memory;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * Publishes the series of what transports can share: memory budgets and certificate files. Each budget and file counts
 * once, however many transports use it. Thread-safe.
 */
final class ProcessMeters {
    private final SeriesTable table;
    private final List<Supplier<Memory>> budgets = new CopyOnWriteArrayList<>();
    private final List<Certificates> certificates = new CopyOnWriteArrayList<>();

    @GuardedBy("this") private final Map<Series, Supplier<Reading>> published = new HashMap<>();

    /** The files are read in advance, so that {@code expiry} is never called with the lock held. */
    private record Certificates(Set<Path> files, Supplier<Map<Path, Instant>> expiry) {}

    ProcessMeters(SeriesTable table) {
        this.table = table;
    }

    SeriesTable table() {
        return table;
    }

    /** Publishes a transport's budget until the returned action runs. */
    Runnable addBudget(Supplier<Memory> budget) {
        return add(budgets, budget);
    }

    /** Publishes the expiry of a fixed set of files until the returned action runs. */
    Runnable addCertificates(Supplier<Map<Path, Instant>> expiry) {
        return add(certificates, new Certificates(Set.copyOf(expiry.get().keySet()), expiry));
    }

    private <T> Runnable add(List<T> sources, T source) {
        sources.add(source);
        updateSeries();
        return () -> {
            sources.remove(source);
            updateSeries();
        };
    }

    private synchronized void updateSeries() {
        Map<Series, Supplier<Reading>> wanted = new HashMap<>();
        if (!budgets.isEmpty()) {
            wanted.put(Series.of(Metric.MEMORY_USED), () -> total(Memory::usedBytes));
            wanted.put(Series.of(Metric.MEMORY_LIMIT), () -> total(Memory::limitBytes));
        }
        for (Certificates each : certificates) {
            for (Path file : each.files) {
                wanted.put(Series.of(Metric.CERTIFICATE_EXPIRY, file), () -> earliestExpiry(file));
            }
        }
        for (Series series : List.copyOf(published.keySet())) {
            if (!wanted.containsKey(series)) {
                table.remove(series, Objects.requireNonNull(published.remove(series)));
            }
        }
        wanted.forEach((series, source) -> {
            if (published.putIfAbsent(series, source) == null) {
                table.add(series, source);
            }
        });
    }

    private Reading total(ToLongFunction<Memory> bytes) {
        long shared = 0;
        long separate = 0;
        for (Supplier<Memory> budget : budgets) {
            Memory memory = budget.get();
            if (memory.shared()) {
                shared = bytes.applyAsLong(memory);
            } else {
                separate += bytes.applyAsLong(memory);
            }
        }
        return Reading.of((double) (shared + separate));
    }

    /** Transports can differ for a moment, because each reloads a changed file by itself. */
    private Reading earliestExpiry(Path file) {
        return Reading.of(certificates.stream()
                .map(each -> each.expiry.get().get(file))
                .filter(Objects::nonNull)
                .mapToDouble(time -> (double) time.getEpochSecond())
                .min()
                .orElse(Double.NaN));
    }
}
