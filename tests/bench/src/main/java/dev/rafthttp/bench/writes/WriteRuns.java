package dev.rafthttp.bench.writes;

import static dev.rafthttp.bench.writes.Figure.CPU;
import static dev.rafthttp.bench.writes.Figure.P50;
import static dev.rafthttp.bench.writes.Figure.P99;
import static dev.rafthttp.bench.writes.Figure.PROXY_CPU;
import static dev.rafthttp.bench.writes.Figure.RESIDENT;
import static dev.rafthttp.bench.writes.Figure.START_CPU;
import static dev.rafthttp.bench.writes.Figure.START_SECONDS;
import static dev.rafthttp.bench.writes.Figure.WAKE_UPS;
import static dev.rafthttp.bench.writes.Figure.WRITES;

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
 * Measures several stores in turn. Each round restarts every store, and measures its start. Then all keep running, and
 * take turns under load, because the speed of a shared machine varies too much between separate runs.
 *
 * @param writers the client counts to measure
 * @param size the value size in bytes
 * @param firstSeconds the duration of the cold measurement right after the first election, or 0 to skip it
 * @param warmUpSeconds the duration of the JIT warm-up at the highest client count
 * @param seconds the duration of each warm measurement
 * @param launcher the sidecar launcher, or null if no store uses sidecars
 */
public record WriteRuns(
        List<Integer> writers,
        int size,
        int firstSeconds,
        int warmUpSeconds,
        int seconds,
        int rounds,
        @Nullable Path launcher) {

    /** The number of warm measurements for each start. */
    public static final int TURNS_PER_ROUND = 3;

    public WriteRuns {
        writers = writers.stream().distinct().sorted(Comparator.reverseOrder()).toList();
    }

    /**
     * Runs all measurements.
     *
     * @param progress receives one line per measurement
     */
    public WriteTable measure(List<StoreKind> kinds, LogLocation log, PrintWriter progress)
            throws IOException, InterruptedException {
        WriteTable table = new WriteTable(log.title(), kinds, progress);
        Map<StoreKind, Store> running = new EnumMap<>(StoreKind.class);
        try {
            for (int round = 0; round < rounds; round++) {
                for (StoreKind kind : kinds) {
                    Optional.ofNullable(running.remove(kind)).ifPresent(Store::close);
                    Store store = kind.open(log, size, launcher);
                    running.put(kind, store);
                    measureStart(kind, store, table);
                }
            }
            for (Map.Entry<StoreKind, Store> each : running.entrySet()) {
                if (each.getKey().hasJvm() && warmUpSeconds > 0) {
                    each.getValue().measure(writers.get(0), warmUpSeconds);
                }
            }
            for (int turn = 0; turn < rounds * TURNS_PER_ROUND; turn++) {
                for (int number : writers) {
                    for (Map.Entry<StoreKind, Store> each : running.entrySet()) {
                        table.add(
                                each.getKey(),
                                phase(number),
                                each.getValue().measure(number, seconds),
                                figures(number));
                    }
                }
            }
        } finally {
            running.values().forEach(Store::close);
        }
        return table;
    }

    private void measureStart(StoreKind kind, Store store, WriteTable table) throws IOException, InterruptedException {
        table.add(kind, "Start", store.startup(), START_SECONDS, START_CPU);
        if (firstSeconds > 0) {
            String phase = phase(writers.get(0)) + ", first " + firstSeconds + " s";
            table.add(kind, phase, store.measure(writers.get(0), firstSeconds), WRITES, P99);
        }
    }

    private Figure[] figures(int number) {
        if (number == writers.get(0)) {
            return new Figure[] {WRITES, P50, P99, CPU, PROXY_CPU, RESIDENT};
        }
        // One wake-up can serve several concurrent writes.
        return number == 1 ? new Figure[] {WRITES, P99, WAKE_UPS} : new Figure[] {WRITES, P99};
    }

    /** Returns the {@link WriteTable} row label for the given number of clients, such as "64 writers". */
    public static String phase(int writers) {
        return writers + (writers == 1 ? " writer" : " writers");
    }
}
