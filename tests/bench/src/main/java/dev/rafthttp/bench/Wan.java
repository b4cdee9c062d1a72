package dev.rafthttp.bench;

import dev.rafthttp.bench.link.SidecarProcess;
import dev.rafthttp.bench.measure.Host;
import dev.rafthttp.bench.measure.Table;
import dev.rafthttp.bench.writes.WanRuns;
import dev.rafthttp.bench.writes.WriteTable;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Compares etcd's transport with sidecars in a replicated store on a slow, unreliable link. */
@Command(
        name = "wan",
        description = "Measure a replicated store's writes and snapshots on a slow, unreliable link. Requires root.",
        mixinStandardHelpOptions = true)
final class Wan implements Callable<Integer> {
    /** Fewer rounds than in the other benchmarks, because each takes almost a minute. */
    static final int ROUNDS = 3;

    @Spec
    private CommandSpec spec;

    @Option(names = "--rounds", description = "number of rounds (default ${DEFAULT-VALUE})")
    private int rounds = ROUNDS;

    @Option(names = "--quick", description = "run a short smoke test; the results are not meaningful")
    private boolean quick;

    @Override
    public Integer call() throws IOException, InterruptedException {
        Arguments.atLeast(spec.commandLine(), "--rounds", rounds, 1);
        PrintWriter out = spec.commandLine().getOut();
        PrintWriter err = spec.commandLine().getErr();
        Table table = runs(rounds, quick, SidecarProcess.install()).measure(new Host(err), err);
        out.print(table.markdown(WanRuns.LINK.toString(), WriteTable.RATIOS));
        out.flush();
        return 0;
    }

    static WanRuns runs(int rounds, boolean quick, Path launcher) {
        // Even the smaller snapshot takes long enough for a reset to interrupt it.
        return new WanRuns(quick ? 1 : 10, quick ? 1 : 3, quick ? 5 : 8, rounds, launcher);
    }
}
