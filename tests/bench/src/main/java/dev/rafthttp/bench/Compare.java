package dev.rafthttp.bench;

import dev.rafthttp.bench.compare.Comparison;
import dev.rafthttp.bench.compare.GoPeer;
import dev.rafthttp.bench.compare.Program;
import dev.rafthttp.bench.compare.Runner;
import dev.rafthttp.bench.compare.Scenario;
import dev.rafthttp.bench.compare.SlowLink;
import dev.rafthttp.bench.compare.Variant;
import dev.rafthttp.bench.link.Carrier;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Runs rafthttp and alternative transports in turn, each in its own process, and prints medians and ratios. */
@Command(
        name = "compare",
        description = "Compare rafthttp with other transports and print medians and ratios as Markdown.",
        mixinStandardHelpOptions = true)
final class Compare implements Callable<Integer> {
    private static final List<String> PEERS = Stream.concat(
                    Stream.of(GoPeer.NEWEST, GoPeer.V3_4, Carrier.GRPC, Carrier.TCP), Stream.of(Variant.values()))
            .map(Object::toString)
            .toList();

    @Spec
    private CommandSpec spec;

    @Option(names = "--rounds", description = "number of rounds (default 15)")
    private @Nullable Integer requestedRounds;

    @Option(
            names = "--scenario",
            split = ",",
            description = "comma-separated scenarios: ${COMPLETION-CANDIDATES} (default all)")
    private List<Scenario> scenarios = List.of(Scenario.values());

    @Option(
            names = "--peers",
            split = ",",
            description = "comma-separated transports to compare with: go, go-3.4, grpc, tcp, executor,"
                    + " executor-proposals, executor-groups, go-executor, go-executor-proposals, no-checksums,"
                    + " no-compression, or none (default all)")
    private List<String> peers = PEERS;

    @Option(names = "--short", description = "run 5 rounds instead of 15, unless --rounds is set")
    private boolean shortRun;

    @Option(
            names = "--java-options",
            split = " ",
            description = "space-separated JVM options (default -Xmx2g -XX:+UseParallelGC)")
    private List<String> javaOptions = List.of("-Xmx2g", "-XX:+UseParallelGC");

    @Option(names = "--capture", paramLabel = "FILE", description = Replay.CAPTURE)
    private @Nullable Path capture;

    @Option(names = "--quick", description = "run a short smoke test; the results are not meaningful")
    private boolean quick;

    @Override
    public Integer call() throws IOException, InterruptedException {
        int rounds = Objects.requireNonNullElse(requestedRounds, shortRun ? 5 : 15);
        Arguments.atLeast(spec.commandLine(), "--rounds", rounds, 1);
        PrintWriter out = spec.commandLine().getOut();
        List<String> others = peers.equals(List.of("none")) ? List.of() : peers;
        checkPeers(others);
        Runner runner = new Runner(
                javaOptions, rounds, capture, quick, spec.commandLine().getErr());
        List<Program> programs = runner.programs(scenarios, others);
        List<String> names = programs.stream().map(Program::name).toList();

        out.printf("%s; %s%n%n", runner.machine(programs), command());
        out.println(Comparison.header(names));
        out.flush();
        for (Scenario scenario : scenarios) {
            Optional<String> unavailableReason =
                    scenario.hasSlowLink() ? SlowLink.unavailableReason() : Optional.empty();
            if (unavailableReason.isPresent()) {
                spec.commandLine().getErr().println(scenario + " skipped: " + unavailableReason.get());
                continue;
            }
            out.print(runner.run(scenario, programs).rows());
            out.flush();
        }
        return 0;
    }

    private void checkPeers(List<String> others) {
        for (String peer : others) {
            if (!PEERS.contains(peer)) {
                throw new ParameterException(
                        spec.commandLine(),
                        "invalid value '" + peer + "' for --peers: must be one of " + String.join(", ", PEERS));
            }
        }
    }

    private String command() {
        return "`bin/rafthttp-bench "
                + String.join(" ", spec.root().commandLine().getParseResult().originalArgs()) + "`";
    }
}
