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
 * Measures several stores in turn. Each round restarts every store and runs it alone on the machine.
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

    /**
     * The warm-up time is divided by this value for all but the first client count, because most of the code has
     * already been compiled by then.
     */
    private static final int LATER_WARM_UP_DIVISOR = 5;

    public WriteRuns {
        writers = writers.stream().distinct().sorted(Comparator.reverseOrder()).toList();
    }

    /**
     * Runs all rounds, alternating between the stores.
     *
     * @param progress receives one line per measurement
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
        int max = writers.get(0);
        table.add(kind, "Start", store.startup(), START_SECONDS, START_CPU);
        if (firstSeconds > 0) {
            String phase = phase(max) + ", first " + firstSeconds + " s";
            table.add(kind, phase, store.measure(max, firstSeconds), WRITES, P99);
        }
        for (int number : writers) {
            int warmUp = number == max ? warmUpSeconds : warmUpSeconds / LATER_WARM_UP_DIVISOR;
            if (kind.hasJvm() && warmUp > 0) {
                store.measure(number, warmUp);
            }
            // Report wakeups only when there is a single writer, because one wakeup can serve several concurrent
            // writes. Report memory usage only when there are multiple writers.
            Figure[] figures = number == 1
                    ? new Figure[] {WRITES, P50, P99, CPU, PROXY_CPU, WAKE_UPS}
                    : new Figure[] {WRITES, P50, P99, CPU, PROXY_CPU, RESIDENT};
            table.add(kind, phase(number), store.measure(number, seconds), figures);
        }
    }

    /** Returns the {@link WriteTable} row label for the given number of clients, such as "64 writers". */
    public static String phase(int writers) {
        return writers + (writers == 1 ? " writer" : " writers");
    }
}
