package dev.rafthttp.bench.writes;

import static dev.rafthttp.bench.writes.Figure.CPU;
import static dev.rafthttp.bench.writes.Figure.P99;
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
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Measures several stores in turn. Every store is first started once per round, to measure its start. Then all keep
 * running, and take turns under load, because the speed of a shared machine varies too much between separate runs.
 *
 * @param writers the client counts to measure
 * @param firstSeconds the duration of the cold measurement right after the first election, or 0 to start each store only once
 * @param warmUpSeconds the duration of the JIT warm-up at the highest client count. Other stores get a second
 * @param seconds the duration of each warm measurement
 * @param launcher the sidecar launcher, or null if no store uses sidecars
 */
public record WriteRuns(
        List<Integer> writers,
        Workload workload,
        int firstSeconds,
        int warmUpSeconds,
        int seconds,
        int rounds,
        @Nullable Path launcher) {

    private record Start(Sample election, Sample firstWrites) {}

    public WriteRuns {
        writers = writers.stream().distinct().sorted(Comparator.reverseOrder()).toList();
    }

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
                    each.getValue().measure(writers.get(0), each.getKey().hasJvm() ? warmUpSeconds : 1);
                }
            }
            for (int round = 0; round < rounds; round++) {
                for (int number : writers) {
                    for (Map.Entry<StoreKind, Store> each : running.entrySet()) {
                        Sample sample = table.measure(
                                each.getKey(), () -> each.getValue().measure(number, seconds));
                        table.add(each.getKey(), phase(number), sample, figures(number));
                    }
                }
            }
        } finally {
            running.values().forEach(Store::close);
        }
        return table.finish();
    }

    private void measureStarts(List<StoreKind> kinds, LogLocation log, Map<StoreKind, Store> running, WriteTable table)
            throws IOException, InterruptedException {
        for (int round = 0; round < rounds; round++) {
            for (StoreKind kind : kinds) {
                Start start = table.measure(kind, () -> {
                    Store store = restart(kind, log, running);
                    return new Start(store.startup(), store.measure(writers.get(0), firstSeconds));
                });
                table.add(kind, "Start", start.election(), START_SECONDS);
                table.add(kind, phase(writers.get(0)) + ", cold", start.firstWrites(), WRITES);
            }
        }
    }

    private Store restart(StoreKind kind, LogLocation log, Map<StoreKind, Store> running) throws IOException {
        Optional.ofNullable(running.remove(kind)).ifPresent(Store::close);
        Store store = kind.open(log, workload, launcher);
        running.put(kind, store);
        return store;
    }

    private Figure[] figures(int number) {
        if (number == writers.get(0)) {
            return new Figure[] {WRITES, P99, CPU, SIDECAR_CPU, RESIDENT};
        }
        // One wake-up can serve several concurrent writes.
        return number == 1 ? new Figure[] {WRITES, P99, WAKE_UPS} : new Figure[] {WRITES, P99};
    }

    /** Returns the {@link WriteTable} row label for the given number of clients, such as "64 writers". */
    static String phase(int writers) {
        return writers + (writers == 1 ? " writer" : " writers");
    }
}
