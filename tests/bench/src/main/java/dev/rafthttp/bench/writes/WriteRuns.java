package dev.rafthttp.bench.writes;

import dev.rafthttp.bench.link.SidecarProcess;
import dev.rafthttp.bench.measure.Lines;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Writes to several stores in turn. All stores live until the last round has ended, and only one of them is written to at a
 * time.
 *
 * @param writers the numbers of concurrent clients to measure with
 * @param size bytes of each value
 * @param seconds of each measurement
 */
public record WriteRuns(List<Integer> writers, int size, int seconds, int rounds, int warmUpSeconds) {
    /** The median of the rounds for each case. */
    public Map<Case, Sample> measure(List<StoreKind> kinds, PrintWriter progress)
            throws IOException, InterruptedException {
        if (kinds.contains(StoreKind.GO_SIDECAR)) {
            SidecarProcess.build();
        }
        Map<StoreKind, Store> stores = new EnumMap<>(StoreKind.class);
        try {
            for (StoreKind kind : kinds) {
                Store store = kind.open(size);
                stores.put(kind, store);
                if (warmUpSeconds > 0) {
                    store.measure(Collections.max(writers), warmUpSeconds);
                }
            }
            return runRounds(stores, progress);
        } finally {
            stores.values().forEach(Store::close);
        }
    }

    private Map<Case, Sample> runRounds(Map<StoreKind, Store> stores, PrintWriter progress)
            throws IOException, InterruptedException {
        Map<Case, List<Sample>> samples = new LinkedHashMap<>();
        for (int round = 0; round < rounds; round++) {
            for (int number : writers) {
                for (Map.Entry<StoreKind, Store> store : stores.entrySet()) {
                    Case row = new Case(number, store.getKey());
                    Sample sample = store.getValue().measure(number, seconds);
                    samples.computeIfAbsent(row, first -> new ArrayList<>()).add(sample);
                    progress.println(row.line(sample));
                    progress.flush();
                }
            }
        }
        Map<Case, Sample> medians = new LinkedHashMap<>();
        samples.forEach((row, all) -> medians.put(row, Sample.median(all)));
        return medians;
    }

    /** One store with one number of clients. */
    public record Case(int writers, StoreKind kind) {
        /** A row of a Markdown table. */
        public String line(Sample sample) {
            return Lines.format(
                    "| %d | %s | %,.0f | %.2f | %.2f | %.0f | %.0f |",
                    writers,
                    kind.title(),
                    sample.writesASecond(),
                    sample.p50Micros() / 1e3,
                    sample.p99Micros() / 1e3,
                    sample.cpuMicros(),
                    sample.sidecarsMicros());
        }
    }
}
