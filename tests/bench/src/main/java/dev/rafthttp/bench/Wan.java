package dev.rafthttp.bench;

import dev.rafthttp.bench.link.SidecarProcess;
import dev.rafthttp.bench.writes.WanRuns;
import java.io.IOException;
import java.io.PrintWriter;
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
    @Spec
    private CommandSpec spec;

    @Option(names = "--rounds", description = "number of rounds (default ${DEFAULT-VALUE})")
    private int rounds = 3;

    @Option(names = "--quick", description = "run a short smoke test; the results are not meaningful")
    private boolean quick;

    @Override
    public Integer call() throws IOException, InterruptedException {
        Arguments.atLeast(spec.commandLine(), "--rounds", rounds, 1);
        PrintWriter out = spec.commandLine().getOut();
        out.print(measure(rounds, quick, spec.commandLine().getErr()));
        out.flush();
        return 0;
    }

    /** Returns the results as a Markdown table. */
    static String measure(int rounds, boolean quick, PrintWriter progress) throws IOException, InterruptedException {
        // Even the smaller snapshot takes long enough for a reset to interrupt it.
        return new WanRuns(quick ? 1 : 10, quick ? 1 : 5, quick ? 5 : 8, rounds, SidecarProcess.install())
                .measure(progress)
                .markdown();
    }
}
