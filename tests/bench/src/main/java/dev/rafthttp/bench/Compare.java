package dev.rafthttp.bench;

import dev.rafthttp.bench.compare.Comparison;
import dev.rafthttp.bench.compare.Contender;
import dev.rafthttp.bench.compare.GoPeer;
import dev.rafthttp.bench.compare.Program;
import dev.rafthttp.bench.compare.Runner;
import dev.rafthttp.bench.compare.Scenario;
import dev.rafthttp.bench.compare.SlowLink;
import dev.rafthttp.bench.compare.Target;
import dev.rafthttp.bench.compare.Variant;
import dev.rafthttp.bench.link.Carrier;
import dev.rafthttp.bench.measure.Lines;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Runs this transport and others in turn, each in its own process, and prints medians, ratios and verdicts. */
@Command(
        name = "compare",
        description = "the transport beside its peers in turn; a Markdown table of medians, ratios and targets",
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

    @Option(names = "--rounds", description = "how often each runs (default ${DEFAULT-VALUE})")
    private int rounds = 5;

    @Option(
            names = {"--scenario", "--scenarios"},
            split = ",",
            description = "one or some of ${COMPLETION-CANDIDATES}, separated by commas (default all)")
    private @Nullable List<Scenario> scenarios;

    @Option(
            names = "--peers",
            split = ",",
            description = "whom to compare with, of go, go-3.4, grpc, tcp, no-checksums and no-compression,"
                    + " separated by commas (default all)")
    private List<String> peers = PEERS;

    @Option(
            names = "--before",
            paramLabel = "FOLDER",
            description = "another checkout of this project, which is built if need be and takes part as \"before\"")
    private @Nullable Path before;

    @Option(
            names = "--short",
            description = "minutes instead of hours: each program is started and warmed up once, and the rounds take"
                    + " turns between them; without latency, codecs and soak")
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
        Arguments.atLeast(spec.commandLine(), "--rounds", rounds, 1);
        PrintWriter out = spec.commandLine().getOut();
        List<Scenario> scenarios = scenarios();
        checkPeers();
        Runner runner = new Runner(
                javaOptions, rounds, capture, quick, spec.commandLine().getErr());
        List<Program> programs = runner.programs(scenarios, peers, before);
        List<String> names = programs.stream().map(Program::name).toList();

        estimate(scenarios, programs);
        out.printf("%s; %s%n%n", runner.machine(programs), command());
        out.println(Comparison.header(names));
        out.flush();
        Map<Target.Verdict, Integer> verdicts = new EnumMap<>(Target.Verdict.class);
        for (Scenario scenario : scenarios) {
            Optional<String> obstacle = scenario.hasSlowLink() ? SlowLink.obstacle() : Optional.empty();
            if (obstacle.isPresent()) {
                spec.commandLine().getErr().println(scenario + " is skipped: " + obstacle.get());
                continue;
            }
            Comparison comparison = inShort ? runner.runInShort(scenario, programs) : runner.run(scenario, programs);
            out.print(comparison.rows());
            out.flush();
            comparison.verdicts().forEach((verdict, count) -> verdicts.merge(verdict, count, Integer::sum));
        }
        out.printf("%nTargets: %s%n", verdicts);
        out.flush();
        return 0;
    }

    private List<Scenario> scenarios() {
        if (scenarios == null) {
            return Stream.of(Scenario.values())
                    .filter(scenario -> !inShort || scenario.inShort().isPresent())
                    .toList();
        }
        for (Scenario scenario : scenarios) {
            if (inShort && scenario.inShort().isEmpty()) {
                throw new ParameterException(spec.commandLine(), scenario + " cannot be run with --short");
            }
        }
        return scenarios;
    }

    private void checkPeers() {
        for (String peer : peers) {
            if (!PEERS.contains(peer)) {
                throw new ParameterException(
                        spec.commandLine(), "--peers names " + peer + ", which is none of " + String.join(", ", PEERS));
            }
        }
    }

    /** Prints how long the whole comparison will take, before it begins. */
    private void estimate(List<Scenario> scenarios, List<Program> programs) {
        PrintWriter err = spec.commandLine().getErr();
        if (quick) {
            err.println("quick: no number means anything");
            return;
        }
        int total = 0;
        for (Scenario scenario : scenarios) {
            int contenders = Contender.of(scenario, programs).size();
            int seconds = inShort
                    ? scenario.inShort().orElseThrow().seconds(contenders, rounds)
                    : scenario.seconds(contenders, rounds);
            err.println(Lines.format("%s: about %.1f min", scenario, seconds / 60.0));
            total += seconds;
        }
        err.println(Lines.format("in all about %.0f min", Math.ceil(total / 60.0)));
    }

    private String command() {
        return "`bin/rafthttp-bench "
                + String.join(" ", spec.root().commandLine().getParseResult().originalArgs()) + "`";
    }
}
