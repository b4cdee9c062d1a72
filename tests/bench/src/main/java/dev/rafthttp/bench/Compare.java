package dev.rafthttp.bench;

import dev.rafthttp.bench.compare.Contender;
import dev.rafthttp.bench.compare.Runner;
import dev.rafthttp.bench.compare.Scenario;
import dev.rafthttp.bench.measure.Host;
import dev.rafthttp.bench.measure.Table;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Runs rafthttp and alternative transports in turn, each in its own process, and prints medians, ranges and ratios. */
@Command(
        name = "compare",
        description = "Compare rafthttp with other transports and print medians, ranges and ratios as Markdown.",
        mixinStandardHelpOptions = true)
final class Compare implements Callable<Integer> {

    @Spec
    private CommandSpec spec;

    @Option(names = "--rounds", description = "number of rounds (default ${DEFAULT-VALUE})")
    private int rounds = 5;

    @Option(
            names = "--scenario",
            split = ",",
            description = "comma-separated scenarios: ${COMPLETION-CANDIDATES} (default all)")
    private List<Scenario> scenarios = List.of(Scenario.values());

    @Option(
            names = "--contenders",
            split = ",",
            description = "comma-separated contenders: ${COMPLETION-CANDIDATES} (default all of each scenario)")
    private List<Contender> contenders = List.of(Contender.values());

    @Option(
            names = "--java-options",
            split = " ",
            description = "space-separated JVM options (default -Xmx256m -XX:+UseSerialGC)")
    private List<String> javaOptions = Runner.JAVA_OPTIONS;

    @Option(names = "--capture", paramLabel = "FILE", description = Replay.CAPTURE)
    private @Nullable Path capture;

    @Option(names = "--quick", description = "run a short smoke test; the results are not meaningful")
    private boolean quick;

    @Override
    public Integer call() throws IOException, InterruptedException {
        Arguments.atLeast(spec.commandLine(), "--rounds", rounds, 1);
        List<Scenario> selected = scenarios.stream()
                .filter(scenario -> !contendersIn(scenario).isEmpty())
                .toList();
        if (selected.isEmpty()) {
            throw new ParameterException(
                    spec.commandLine(), "none of the contenders " + contenders + " runs the scenarios " + scenarios);
        }
        PrintWriter err = spec.commandLine().getErr();
        Runner runner = new Runner(javaOptions, rounds, capture, quick, new Host(err), err);
        for (Scenario scenario : selected) {
            runner.prepare(scenario, contendersIn(scenario));
        }
        PrintWriter out = spec.commandLine().getOut();
        out.printf("%s, %s; %s%n", Runner.machine(), runner.java(), command());
        for (Scenario scenario : selected) {
            List<Contender> all = contendersIn(scenario);
            List<Table.Ratio> ratios = all.stream()
                    .skip(1)
                    .map(other -> new Table.Ratio(all.get(0).title(), other.title()))
                    .toList();
            out.printf("%n%s", runner.run(scenario, all).markdown(scenario.title(), ratios));
            out.flush();
        }
        return 0;
    }

    private List<Contender> contendersIn(Scenario scenario) {
        return scenario.contenders().stream().filter(contenders::contains).toList();
    }

    private String command() {
        return "`bin/rafthttp-bench "
                + String.join(" ", spec.root().commandLine().getParseResult().originalArgs()) + "`";
    }
}
