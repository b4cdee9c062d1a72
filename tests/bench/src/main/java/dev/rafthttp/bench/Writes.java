package dev.rafthttp.bench;

import dev.rafthttp.bench.compare.Build;
import dev.rafthttp.bench.measure.Lines;
import dev.rafthttp.bench.writes.Sample;
import dev.rafthttp.bench.writes.Store;
import dev.rafthttp.bench.writes.StoreKind;
import dev.rafthttp.testkit.Checkout;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * Measures what users of a replicated store see of the transport between its members. All stores live until the last round
 * has ended, and only one of them is written to at a time.
 */
@Command(
        name = "writes",
        description = "writes to replicated stores with different transports, in turn; a Markdown table of medians",
        mixinStandardHelpOptions = true)
final class Writes implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Option(
            names = "--stores",
            split = ",",
            description = "some of ${COMPLETION-CANDIDATES}, separated by commas (default ${DEFAULT-VALUE})")
    private List<StoreKind> kinds = List.of(StoreKind.GO_SIDECAR, StoreKind.GO_ETCD, StoreKind.GO_POST);

    @Option(
            names = "--writers",
            split = ",",
            description = "clients that write at the same time, one number or several (default ${DEFAULT-VALUE})")
    private List<Integer> writers = List.of(1, 16, 64);

    @Option(names = "--size", description = "bytes of each value (default ${DEFAULT-VALUE})")
    private int size = 128;

    @Option(names = "--seconds", description = "of each measurement (default ${DEFAULT-VALUE})")
    private int seconds = 4;

    @Option(names = "--rounds", description = "measurements with each number of writers (default ${DEFAULT-VALUE})")
    private int rounds = 3;

    @Option(
            names = "--warm-up",
            description = "seconds for each store, with the most writers (default ${DEFAULT-VALUE})")
    private int warmUpSeconds = 12;

    @Override
    public Integer call() throws IOException, InterruptedException {
        for (int number : writers) {
            Arguments.atLeast(spec.commandLine(), "--writers", number, 1);
        }
        Arguments.atLeast(spec.commandLine(), "--size", size, 1);
        Arguments.atLeast(spec.commandLine(), "--seconds", seconds, 1);
        Arguments.atLeast(spec.commandLine(), "--rounds", rounds, 1);
        Arguments.atLeast(spec.commandLine(), "--warm-up", warmUpSeconds, 0);
        if (kinds.contains(StoreKind.GO_SIDECAR)) {
            new Build(Checkout.root()).makeSidecar();
        }
        Map<StoreKind, Store> stores = new EnumMap<>(StoreKind.class);
        try {
            for (StoreKind kind : kinds) {
                Store store = kind.open(size);
                stores.put(kind, store);
                if (warmUpSeconds > 0) {
                    store.measure(
                            writers.stream().mapToInt(Integer::intValue).max().orElseThrow(), warmUpSeconds);
                }
            }
            print(measure(stores));
        } finally {
            stores.values().forEach(Store::close);
        }
        return 0;
    }

    /** A row of the table. */
    private record Case(int writers, StoreKind kind) {}

    private Map<Case, List<Sample>> measure(Map<StoreKind, Store> stores) throws IOException, InterruptedException {
        PrintWriter err = spec.commandLine().getErr();
        Map<Case, List<Sample>> samples = new LinkedHashMap<>();
        for (int round = 0; round < rounds; round++) {
            for (int number : writers) {
                for (Map.Entry<StoreKind, Store> store : stores.entrySet()) {
                    Case row = new Case(number, store.getKey());
                    Sample sample = store.getValue().measure(number, seconds);
                    samples.computeIfAbsent(row, first -> new ArrayList<>()).add(sample);
                    err.println(line(row, sample));
                    err.flush();
                }
            }
        }
        return samples;
    }

    private void print(Map<Case, List<Sample>> samples) {
        PrintWriter out = spec.commandLine().getOut();
        out.println("| writers | store | writes/s | p50 ms | p99 ms | CPU µs per write | of them the sidecars' |");
        out.println("|---|---|---|---|---|---|---|");
        samples.forEach((row, all) -> out.println(line(row, Sample.median(all))));
        out.flush();
    }

    private static String line(Case row, Sample sample) {
        return Lines.format(
                "| %d | %s | %,.0f | %.2f | %.2f | %.0f | %.0f |",
                row.writers(),
                row.kind().title(),
                sample.writesASecond(),
                sample.p50Micros() / 1e3,
                sample.p99Micros() / 1e3,
                sample.cpuMicros(),
                sample.sidecarsMicros());
    }
}
