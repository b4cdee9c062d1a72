package dev.rafthttp.bench;

import dev.rafthttp.bench.writes.Sample;
import dev.rafthttp.bench.writes.StoreKind;
import dev.rafthttp.bench.writes.WriteRuns;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * Measures what users of a replicated store see of the transport between its members.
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
        print(new WriteRuns(writers, size, seconds, rounds, warmUpSeconds)
                .measure(kinds, spec.commandLine().getErr()));
        return 0;
    }

    private void print(Map<WriteRuns.Case, Sample> medians) {
        PrintWriter out = spec.commandLine().getOut();
        out.println("| writers | store | writes/s | p50 ms | p99 ms | CPU µs per write | of them the sidecars' |");
        out.println("|---|---|---|---|---|---|---|");
        medians.forEach((row, sample) -> out.println(row.line(sample)));
        out.flush();
    }
}
