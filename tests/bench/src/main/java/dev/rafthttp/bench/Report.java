package dev.rafthttp.bench;

import static dev.rafthttp.bench.report.Chart.Better.HIGHER;
import static dev.rafthttp.bench.report.Chart.Better.LOWER;
import static dev.rafthttp.bench.report.Chart.Kind.ALTERNATIVE;
import static dev.rafthttp.bench.report.Chart.Kind.BASELINE;
import static dev.rafthttp.bench.report.Chart.Kind.OURS;

import dev.rafthttp.bench.compare.Comparison;
import dev.rafthttp.bench.compare.Program;
import dev.rafthttp.bench.compare.Runner;
import dev.rafthttp.bench.compare.Scenario;
import dev.rafthttp.bench.compare.SlowLink;
import dev.rafthttp.bench.link.Carrier;
import dev.rafthttp.bench.measure.Median;
import dev.rafthttp.bench.measure.Metric;
import dev.rafthttp.bench.report.Chart;
import dev.rafthttp.bench.report.Chart.Bar;
import dev.rafthttp.bench.report.Page;
import dev.rafthttp.bench.report.Summary;
import dev.rafthttp.bench.writes.Figure;
import dev.rafthttp.bench.writes.LogLocation;
import dev.rafthttp.bench.writes.StoreKind;
import dev.rafthttp.bench.writes.WriteRuns;
import dev.rafthttp.bench.writes.WriteTable;
import dev.rafthttp.testkit.Checkout;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Runs all benchmarks and generates the benchmark page. */
@Command(
        name = "report",
        description =
                "Run all benchmarks (about 30 minutes) and write docs/design/benchmarks.md and the README's table.",
        mixinStandardHelpOptions = true)
final class Report implements Callable<Integer> {
    private static final List<String> PEERS = List.of(
            "go",
            "go-3.4",
            "grpc",
            "tcp",
            "executor",
            "executor-proposals",
            "executor-groups",
            "go-executor",
            "go-executor-proposals",
            "no-compression");

    /** One heap for speed and for memory: that of our Compose files, with the launcher's collector. */
    private static final List<String> JAVA_OPTIONS = List.of("-Xmx256m", "-XX:+UseSerialGC");

    private static final int WRITERS = 64;

    @Spec
    private CommandSpec spec;

    @Option(names = "--rounds", description = "number of rounds (default ${DEFAULT-VALUE})")
    private int rounds = 3;

    @Option(names = "--out", paramLabel = "DIR", description = "documentation directory (default docs)")
    private Path docs = Checkout.resolve("docs");

    @Option(names = "--quick", description = "run a short smoke test; the results are not meaningful")
    private boolean quick;

    private final List<Chart> charts = new ArrayList<>();

    @Override
    public Integer call() throws IOException, InterruptedException {
        Arguments.atLeast(spec.commandLine(), "--rounds", rounds, 1);
        PrintWriter err = spec.commandLine().getErr();
        Optional<String> unavailableReason = SlowLink.unavailableReason();
        if (unavailableReason.isPresent()) {
            err.println("cannot create the 100 Mbit/s link: " + unavailableReason.get());
            return 1;
        }
        String commit = Checkout.commit();
        // Run this first, because it fails without root.
        String wan = Wan.measure(rounds, quick, err);
        Runner runner = new Runner(JAVA_OPTIONS, rounds, null, quick, err);
        List<Program> programs = runner.programs(List.of(Scenario.PACED, Scenario.REPLAY), PEERS);
        measureTransports(runner, programs);
        measureMicroRaft(err);

        String run = "Commit `" + commit + "`, " + runner.machine(programs) + ". " + Median.describe(rounds) + "."
                + (quick ? " **Run with `--quick`: the results are not meaningful.**" : "");
        String template = Files.readString(Checkout.resolve("tests/bench/src/main/templates/benchmarks.md.in"));
        new Page(template, run, charts).write(docs);
        Page.replaceSection(Page.fileIn(docs), "wan", wan);
        int status = measureGoStore();
        if (status == CommandLine.ExitCode.OK && Files.isSameFile(docs, Checkout.resolve("docs"))) {
            Summary.update(Checkout.resolve(""));
        }
        return status;
    }

    private void measureTransports(Runner runner, List<Program> programs) throws IOException, InterruptedException {
        Comparison small = runner.run(Scenario.THROUGHPUT_128, programs);
        add("small", "Messages per second, 128 B entries", HIGHER, bars(small, Metric.MESSAGES, "rafthttp"));
        add("small-cpu", "CPU per message at full speed, µs", LOWER, bars(small, Metric.CPU, "rafthttp"));
        List<Bar> kinds = new ArrayList<>();
        addBar(kinds, small, "executor", Metric.MESSAGES, "rafthttp, appends");
        addBar(kinds, small, "executor-proposals", Metric.MESSAGES, "rafthttp, proposals");
        addBar(kinds, small, "executor-groups", Metric.MESSAGES, "rafthttp, 64 groups");
        addBar(kinds, small, "go-executor", Metric.MESSAGES, "etcd, appends");
        addBar(kinds, small, "go-executor-proposals", Metric.MESSAGES, "etcd, proposals");
        add("kinds", "Messages per second to one Raft thread, 128 B entries", HIGHER, kinds);
        Comparison large = runner.run(Scenario.THROUGHPUT_1M, programs);
        add("large", "MB per second, 1 MiB entries", HIGHER, bars(large, Metric.MEGABYTES, "rafthttp"));
        Comparison paced = runner.run(Scenario.PACED, programs);
        add("p50", "Median latency at 2,000 messages/s, µs", LOWER, bars(paced, Metric.P50, "rafthttp"));
        add("p99", "p99 latency at 2,000 messages/s, µs", LOWER, bars(paced, Metric.P99, "rafthttp"));
        add("paced-cpu", "CPU per message at 2,000 messages/s, µs", LOWER, bars(paced, Metric.CPU, "rafthttp"));
        add("memory", "Peak resident memory at 2,000 messages/s, MiB", LOWER, memoryBars(paced));
        Comparison mixed = runner.run(Scenario.MIXED, programs);
        add("heartbeat", "p99 latency of heartbeats under load, µs", LOWER, bars(mixed, Metric.P99, "rafthttp"));
        String zstd = "rafthttp with zstd";
        Comparison replay = runner.run(Scenario.REPLAY, programs);
        add("wire-cpu", "CPU per message, Kubernetes traffic, µs", LOWER, bars(replay, Metric.CPU, zstd));
        // Measure the size on the slow link. On loopback, compression backs off for a varying part of the run.
        Comparison slow = runner.run(Scenario.REPLAY_100MBIT, programs);
        add("wire", "IP bytes per message at 100 Mbit/s", LOWER, bars(slow, Metric.WIRE, zstd));
        add("slow-link", "Messages per second at 100 Mbit/s", HIGHER, bars(slow, Metric.MESSAGES, zstd));
    }

    private static List<Bar> memoryBars(Comparison paced) {
        List<Bar> bars = new ArrayList<>();
        addBar(bars, paced, "rafthttp", Metric.RESIDENT, "rafthttp");
        addBar(bars, paced, "executor", Metric.RESIDENT, Summary.EXECUTOR);
        paced.median("rafthttp", Carrier.SIDECAR, Metric.SIDECAR_RESIDENT)
                .ifPresent(value -> bars.add(new Bar("one sidecar", OURS, value)));
        bars.addAll(otherBars(paced, Metric.RESIDENT));
        return bars;
    }

    private void measureMicroRaft(PrintWriter progress) throws IOException, InterruptedException {
        WriteTable table = new WriteRuns(List.of(WRITERS), 128, 0, quick ? 0 : 15, quick ? 1 : 2, rounds, null)
                .measure(List.of(StoreKind.MICRORAFT, StoreKind.MICRORAFT_GRPC), LogLocation.DISK, progress);
        String phase = WriteRuns.phase(WRITERS);
        add(
                "store-java",
                "Writes per second, MicroRaft store",
                HIGHER,
                List.of(
                        new Bar("rafthttp", OURS, table.median(StoreKind.MICRORAFT, phase, Figure.WRITES)),
                        new Bar("gRPC", ALTERNATIVE, table.median(StoreKind.MICRORAFT_GRPC, phase, Figure.WRITES))));
    }

    /**
     * Runs the {@code writes} command and returns its exit status. The command updates its own section of the benchmark
     * page.
     */
    private int measureGoStore() {
        List<String> arguments = new ArrayList<>(List.of("--rounds=" + rounds, "--out=" + docs));
        if (quick) {
            arguments.addAll(List.of("--first=1", "--warm-up=0", "--seconds=1"));
        }
        int status = new CommandLine(new Writes()).execute(arguments.toArray(String[]::new));
        if (status != CommandLine.ExitCode.OK) {
            return status;
        }
        arguments.addAll(List.of("--stores=hashicorp-tcp,hashicorp-sidecar", "--writers=64", "--log=memory"));
        return new CommandLine(new Writes()).execute(arguments.toArray(String[]::new));
    }

    private void add(String id, String title, Chart.Better better, List<Bar> bars) {
        charts.add(new Chart(id, title, better, bars));
    }

    /** Returns one chart bar for each program that ran the scenario. */
    private static List<Bar> bars(Comparison comparison, Metric metric, String ourLabel) {
        List<Bar> bars = new ArrayList<>();
        addBar(bars, comparison, "rafthttp", metric, ourLabel);
        addBar(bars, comparison, "executor", metric, Summary.EXECUTOR);
        addBar(bars, comparison, "no-compression", metric, "rafthttp");
        comparison
                .median("rafthttp", Carrier.SIDECAR, metric)
                .ifPresent(value -> bars.add(new Bar("two sidecars", OURS, value)));
        bars.addAll(otherBars(comparison, metric));
        return bars;
    }

    private static List<Bar> otherBars(Comparison comparison, Metric metric) {
        List<Bar> bars = new ArrayList<>();
        addBar(bars, comparison, "go", metric, "etcd");
        addBar(bars, comparison, "go-executor", metric, Summary.GOROUTINE);
        addBar(bars, comparison, "go-3.4", metric, "etcd 3.4");
        addBar(bars, comparison, "grpc", metric, "gRPC");
        addBar(bars, comparison, "tcp", metric, "bare TCP");
        return bars;
    }

    /** Adds a bar if the program ran the scenario. */
    private static void addBar(List<Bar> bars, Comparison comparison, String program, Metric metric, String label) {
        Chart.Kind kind = label.startsWith("rafthttp") ? OURS : program.equals("tcp") ? BASELINE : ALTERNATIVE;
        comparison.median(program, Carrier.RAFTHTTP, metric).ifPresent(value -> bars.add(new Bar(label, kind, value)));
    }
}
