package dev.rafthttp.bench.writes;

import static dev.rafthttp.bench.writes.Figure.CPU;
import static dev.rafthttp.bench.writes.Figure.P50;
import static dev.rafthttp.bench.writes.Figure.P99;
import static dev.rafthttp.bench.writes.Figure.READS;
import static dev.rafthttp.bench.writes.Figure.RESIDENT;
import static dev.rafthttp.bench.writes.Figure.SIDECAR_CPU;
import static dev.rafthttp.bench.writes.Figure.START_SECONDS;
import static dev.rafthttp.bench.writes.Figure.WAKE_UPS;
import static dev.rafthttp.bench.writes.Figure.WRITES;

import dev.rafthttp.bench.measure.Host;
import dev.rafthttp.bench.measure.Table;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Measures several stores in turn. Every store is first started once per round, to measure its start. Then all keep
 * running, and take turns under load, because the speed of a shared machine varies too much between separate runs.
 *
 * @param loads the loads to measure. The first has the most writers, and every store supports it
 * @param firstSeconds the duration of the cold measurement right after the first election, or 0 to start each store only once
 * @param warmUpSeconds the duration of the JIT warm-up with the first load. Other stores get a second
 * @param seconds the duration of each warm measurement
 * @param launcher the sidecar launcher, or null if no store uses sidecars
 */
public record WriteRuns(
        List<Load> loads,
        Workload workload,
        int firstSeconds,
        int warmUpSeconds,
        int seconds,
        int rounds,
        @Nullable Path launcher) {

    private record Start(Sample election, Sample firstWrites) {}

    /**
     * Runs all measurements.
     *
     * @param progress receives one line per measurement
     */
    public Table measure(List<StoreKind> kinds, LogLocation log, Host host, PrintWriter progress)
            throws IOException, InterruptedException {
        WriteTable table = new WriteTable(host, progress);
        Map<StoreKind, Store> running = new EnumMap<>(StoreKind.class);
        try {
            if (firstSeconds > 0) {
                measureStarts(kinds, log, running, table);
            } else {
                for (StoreKind kind : kinds) {
                    restart(kind, log, running);
                }
            }
            for (Map.Entry<StoreKind, Store> each : running.entrySet()) {
                if (warmUpSeconds > 0) {
                    warmUp(each.getKey(), each.getValue());
                }
            }
            for (int round = 0; round < rounds; round++) {
                for (Load load : loads) {
                    for (Map.Entry<StoreKind, Store> each : running.entrySet()) {
                        measure(each.getKey(), each.getValue(), load, table);
                    }
                }
            }
        } finally {
            running.values().forEach(Store::close);
        }
        return table.finish();
    }

    /** Runs the first load, and then each other path through the store for a fifth of that time. All have no delay. */
    private void warmUp(StoreKind kind, Store store) throws IOException, InterruptedException {
        int clients = loads.get(0).count();
        store.measure(Load.writers(clients), kind.hasJvm() ? warmUpSeconds : 1);
        List<Load> others = loads.stream()
                .filter(load -> kind.supports(load) && load.kind() != Load.Kind.FIXED_RATE)
                .map(load -> new Load(load.kind(), clients, 0, load.isAtFollower()))
                .filter(load -> !load.equals(Load.writers(clients)))
                .distinct()
                .toList();
        for (Load load : others) {
            store.measure(load, Math.max(1, warmUpSeconds / 5));
        }
    }

    private void measure(StoreKind kind, Store store, Load load, WriteTable table)
            throws IOException, InterruptedException {
        if (kind.supports(load)) {
            table.add(kind, load.title(), table.measure(kind, () -> store.measure(load, seconds)), figures(load));
        }
    }

    private void measureStarts(List<StoreKind> kinds, LogLocation log, Map<StoreKind, Store> running, WriteTable table)
            throws IOException, InterruptedException {
        for (int round = 0; round < rounds; round++) {
            for (StoreKind kind : kinds) {
                Start start = table.measure(kind, () -> {
                    Store store = restart(kind, log, running);
                    return new Start(store.startup(), store.measure(loads.get(0), firstSeconds));
                });
                table.add(kind, "Start", start.election(), START_SECONDS);
                table.add(kind, loads.get(0).title() + ", cold", start.firstWrites(), WRITES);
            }
        }
    }

    private Store restart(StoreKind kind, LogLocation log, Map<StoreKind, Store> running) throws IOException {
        Optional.ofNullable(running.remove(kind)).ifPresent(Store::close);
        Store store = kind.open(log, workload, launcher);
        running.put(kind, store);
        return store;
    }

    private Figure[] figures(Load load) {
        if (load.kind() == Load.Kind.FIXED_RATE) {
            return new Figure[] {P50, P99};
        }
        if (!load.equals(Load.writers(load.count()))) {
            return new Figure[] {WRITES, READS, P50};
        }
        if (load.equals(loads.get(0))) {
            return new Figure[] {WRITES, P99, CPU, SIDECAR_CPU, RESIDENT};
        }
        // One wake-up can serve several concurrent writes.
        return load.count() == 1 ? new Figure[] {WRITES, P99, WAKE_UPS} : new Figure[] {WRITES, P99};
    }
}
