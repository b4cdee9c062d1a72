package dev.rafthttp.bench;

import dev.rafthttp.bench.failover.ClusterKind;
import dev.rafthttp.bench.failover.FailoverRuns;
import dev.rafthttp.bench.failover.Fault;
import dev.rafthttp.bench.link.SidecarProcess;
import dev.rafthttp.bench.measure.Host;
import dev.rafthttp.bench.measure.Table;
import dev.rafthttp.bench.report.Results;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Compares how long Raft implementations take to replace a leader. */
@Command(
        name = "failover",
        description = "Measure the time from the failure of a leader to the next committed write:"
                + " the median, the best and the worst round. A planned restart also counts the requests that fail at"
                + " the other members.",
        mixinStandardHelpOptions = true)
final class Failover implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Option(names = "--clusters", split = ",", description = "comma-separated clusters (default ${DEFAULT-VALUE})")
    private List<ClusterKind> kinds = List.of(ClusterKind.values());

    @Option(names = "--faults", split = ",", description = "what happens to the leader (default ${DEFAULT-VALUE})")
    private List<Fault> faults = List.of(Fault.values());

    @Option(
            names = "--groups",
            split = ",",
            description = "numbers of Raft groups, for microraft and sofajraft (default ${DEFAULT-VALUE})")
    private List<Integer> groups = Results.GROUP_COUNTS;

    @Option(names = "--members", description = "number of members of a Java library (default ${DEFAULT-VALUE})")
    private int members = FailoverRuns.MEMBERS;

    @Option(names = "--round-trip", description = "delay between those members in ms (default ${DEFAULT-VALUE})")
    private int roundTripMillis;

    @Option(
            names = "--settle",
            description = "a fault follows the last member's return after once to twice this time in ms"
                    + " (default ${DEFAULT-VALUE})")
    private int settleMillis = FailoverRuns.SETTLE_MILLIS;

    @Option(names = "--rounds", description = "number of rounds for each fault (default ${DEFAULT-VALUE})")
    private int rounds = FailoverRuns.ROUNDS;

    @Option(names = "--launcher", paramLabel = "FILE", description = Writes.LAUNCHER)
    private @Nullable Path launcher;

    @Override
    public Integer call() throws IOException, InterruptedException {
        CommandLine command = spec.commandLine();
        groups.forEach(count -> Arguments.atLeast(command, "--groups", count, 1));
        Arguments.atLeast(command, "--members", members, FailoverRuns.MEMBERS);
        Arguments.atLeast(command, "--round-trip", roundTripMillis, 0);
        Arguments.atLeast(command, "--settle", settleMillis, 0);
        Arguments.atLeast(command, "--rounds", rounds, 1);
        if ((members != FailoverRuns.MEMBERS || roundTripMillis > 0)
                && !kinds.stream().allMatch(ClusterKind::isLibrary)) {
            throw new ParameterException(
                    command, "--members and --round-trip need --clusters microraft, sofajraft or ratis");
        }
        Path sidecar = launcher != null ? launcher.toAbsolutePath() : null;
        if (sidecar == null && kinds.stream().anyMatch(ClusterKind::hasSidecars)) {
            sidecar = SidecarProcess.install();
        }
        Duration roundTrip = Duration.ofMillis(roundTripMillis);
        Duration settle = Duration.ofMillis(settleMillis);
        PrintWriter err = command.getErr();
        Table table = new FailoverRuns(kinds, faults, groups, members, roundTrip, settle, rounds, sidecar)
                .measure(new Host(err), err);
        command.getOut().print(table.markdown(FailoverRuns.TITLE, List.of()));
        command.getOut().flush();
        return 0;
    }
}
