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
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Runs rafthttp and alternative transports in turn, each in its own process, and prints medians and ratios. */
@Command(
        name = "compare",
        description = "the transport beside its peers in turn; a Markdown table of medians and ratios",
        mixinStandardHelpOptions = true)
final class Compare implements Callable<Integer> {
    private static final List<String> PEERS = List.of(
            GoPeer.NEWEST.toString(),
            GoPeer.V3_4.toString(),
            Carrier.GRPC.toString(),
            Carrier.TCP.toString(),
            Variant.NO_CHECKSUMS.toString(),
            Variant.NO_COMPRESSION.toString());

    @Spec
    private CommandSpec spec;

    @Option(names = "--rounds", description = "how often each runs (default 15)")
    private @Nullable Integer askedRounds;

    @Option(
            names = "--scenario",
            split = ",",
            description = "one or some of ${COMPLETION-CANDIDATES}, separated by commas (default all)")
    private List<Scenario> scenarios = List.of(Scenario.values());

    @Option(
            names = "--peers",
            split = ",",
            description = "whom to compare with, of go, go-3.4, grpc, tcp, no-checksums and no-compression,"
                    + " separated by commas, or none (default all)")
    private List<String> peers = PEERS;

    @Option(names = "--short", description = "5 rounds by default, instead of 15")
    private boolean inShort;

    @Option(
            names = "--java-options",
            split = " ",
            description = "options of each Java process, separated by blanks (default -Xmx2g -XX:+UseParallelGC)")
    private List<String> javaOptions = List.of("-Xmx2g", "-XX:+UseParallelGC");

    @Option(names = "--capture", paramLabel = "FILE", description = Replay.CAPTURE)
    private @Nullable Path capture;

    @Option(names = "--quick", description = "for seconds each, to see that everything works; measures nothing")
    private boolean quick;

    @Override
    public Integer call() throws IOException, InterruptedException {
        int rounds = Objects.requireNonNullElse(askedRounds, inShort ? 5 : 15);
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
            Optional<String> obstacle = scenario.hasSlowLink() ? SlowLink.obstacle() : Optional.empty();
            if (obstacle.isPresent()) {
                spec.commandLine().getErr().println(scenario + " is skipped: " + obstacle.get());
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
                        spec.commandLine(), "--peers names " + peer + ", which is none of " + String.join(", ", PEERS));
            }
        }
    }

    private String command() {
        return "`bin/rafthttp-bench "
                + String.join(" ", spec.root().commandLine().getParseResult().originalArgs()) + "`";
    }
}
