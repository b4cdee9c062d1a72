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
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Measures several stores in turn. In each round, each store is started anew and has the machine to itself.
 *
 * @param writers the numbers of concurrent clients to measure with
 * @param size bytes of each value
 * @param firstSeconds the measurement that begins as soon as there is a leader; 0 for none
 * @param warmUpSeconds further writing with the most clients, for the JIT compiler
 * @param seconds each measurement after that
 * @param launcher starts the sidecars; null if no store has any
 */
public record WriteRuns(
        List<Integer> writers,
        int size,
        int firstSeconds,
        int warmUpSeconds,
        int seconds,
        int rounds,
        @Nullable Path launcher) {

    /** Fewer clients take other paths through the code, but most of it is compiled by then. */
    private static final int LATER_WARM_UP_DIVISOR = 5;

    public WriteRuns {
        writers = writers.stream().distinct().sorted(Comparator.reverseOrder()).toList();
    }

    /**
     * Runs all rounds, in each of which the stores take turns.
     *
     * @param progress gets a line for each measurement
     */
    public WriteTable measure(List<StoreKind> kinds, LogLocation log, PrintWriter progress)
            throws IOException, InterruptedException {
        WriteTable table = new WriteTable(log.title(), kinds, progress);
        for (int round = 0; round < rounds; round++) {
            for (StoreKind kind : kinds) {
                try (Store store = kind.open(log, size, launcher)) {
                    measure(kind, store, table);
                }
            }
        }
        return table;
    }

    private void measure(StoreKind kind, Store store, WriteTable table) throws IOException, InterruptedException {
        int most = writers.get(0);
        table.add(kind, "Start", store.startup(), START_SECONDS, START_CPU);
        if (firstSeconds > 0) {
            String phase = phase(most) + ", first " + firstSeconds + " s";
            table.add(kind, phase, store.measure(most, firstSeconds), WRITES, P99);
        }
        for (int number : writers) {
            int warmUp = number == most ? warmUpSeconds : warmUpSeconds / LATER_WARM_UP_DIVISOR;
            if (kind.hasJvm() && warmUp > 0) {
                store.measure(number, warmUp);
            }
            // Concurrent writes share their wake-ups, and the most writers need the most memory.
            Figure[] figures = number == 1
                    ? new Figure[] {WRITES, P50, P99, CPU, PROXY_CPU, WAKE_UPS}
                    : new Figure[] {WRITES, P50, P99, CPU, PROXY_CPU, RESIDENT};
            table.add(kind, phase(number), store.measure(number, seconds), figures);
        }
    }

    /** The name in a {@link WriteTable} of the warm measurement with this number of clients. */
    public static String phase(int writers) {
        return writers + (writers == 1 ? " writer" : " writers");
    }
}
