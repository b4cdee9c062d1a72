package dev.rafthttp.bench;

import static dev.rafthttp.bench.compare.Scenario.FIRST_SNAPSHOT;
import static dev.rafthttp.bench.compare.Scenario.MIXED;
import static dev.rafthttp.bench.compare.Scenario.PACED;
import static dev.rafthttp.bench.compare.Scenario.REPLAY_100MBIT;
import static dev.rafthttp.bench.compare.Scenario.SNAPSHOT;
import static dev.rafthttp.bench.compare.Scenario.THROUGHPUT_128;
import static dev.rafthttp.bench.compare.Scenario.THROUGHPUT_1M;
import static dev.rafthttp.bench.report.Results.GO_STORES;
import static dev.rafthttp.bench.report.Results.HASHICORP_STORES;
import static dev.rafthttp.bench.report.Results.MICRORAFT_STORES;

import dev.rafthttp.bench.compare.Runner;
import dev.rafthttp.bench.compare.Scenario;
import dev.rafthttp.bench.failover.ClusterKind;
import dev.rafthttp.bench.failover.FailoverRuns;
import dev.rafthttp.bench.failover.Fault;
import dev.rafthttp.bench.link.SidecarProcess;
import dev.rafthttp.bench.measure.Host;
import dev.rafthttp.bench.measure.Lines;
import dev.rafthttp.bench.measure.Table;
import dev.rafthttp.bench.report.Page;
import dev.rafthttp.bench.report.Results;
import dev.rafthttp.bench.writes.Load;
import dev.rafthttp.bench.writes.LogLocation;
import dev.rafthttp.bench.writes.StoreKind;
import dev.rafthttp.bench.writes.WanRuns;
import dev.rafthttp.bench.writes.Workload;
import dev.rafthttp.bench.writes.WriteRuns;
import dev.rafthttp.testkit.Checkout;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Runs the published benchmarks, records their results, and generates the pages from that record. */
@Command(
        name = "report",
        description = "Run all benchmarks (about an hour), and update the benchmark page and the README.",
        mixinStandardHelpOptions = true)
final class Report implements Callable<Integer> {
    private static final List<Scenario> SCENARIOS =
            List.of(THROUGHPUT_128, THROUGHPUT_1M, PACED, MIXED, REPLAY_100MBIT, SNAPSHOT, FIRST_SNAPSHOT);

    @Spec
    private CommandSpec spec;

    @Option(names = "--rounds", description = "number of rounds (default ${DEFAULT-VALUE})")
    private int rounds = 5;

    @Option(
            names = "--out",
            paramLabel = "DIR",
            description = "directory for README.md and docs (default: this checkout)")
    private Path out = Checkout.root();

    @Option(names = "--quick", description = "run a short smoke test; the results are not meaningful")
    private boolean quick;

    @Option(names = "--resume", description = "run only the benchmarks that " + Results.FILE + " lacks")
    private boolean resume;

    @Option(names = "--render-only", description = "measure nothing, and generate the pages from " + Results.FILE)
    private boolean renderOnly;

    @Override
    public Integer call() throws IOException, InterruptedException {
        Arguments.atLeast(spec.commandLine(), "--rounds", rounds, 2);
        Path record = out.resolve(Results.FILE);
        if (!renderOnly) {
            measure(record, spec.commandLine().getErr());
        }
        Page.write(Results.read(record), out);
        return 0;
    }

    /** Runs the benchmarks. The record is saved after each, so that a failure loses only one. */
    private void measure(Path record, PrintWriter progress) throws IOException, InterruptedException {
        long start = System.nanoTime();
        Runner runner = new Runner(Runner.JAVA_OPTIONS, rounds, null, quick, new Host(progress), progress);
        Results results = resume ? readEarlierRun(record, runner) : describeRun(runner);
        Map<String, Host.Measurement<Table>> benchmarks = prepare(runner);
        benchmarks.keySet().removeIf(results::hasTable);
        Files.createDirectories(record.getParent());
        for (Map.Entry<String, Host.Measurement<Table>> benchmark : benchmarks.entrySet()) {
            progress.println(
                    Lines.format("== %s, after %.0f s", benchmark.getKey(), (System.nanoTime() - start) / 1e9));
            results.putTable(benchmark.getKey(), benchmark.getValue().run());
            results.write(record);
        }
    }

    private Results describeRun(Runner runner) throws IOException, InterruptedException {
        Results results = new Results();
        results.putFact("commit", Checkout.commit());
        results.putFact("machine", Runner.machine());
        results.putFact("java", runner.java());
        results.putFact("etcd", Runner.etcd());
        results.putFact("disk", LogLocation.DISK.title());
        results.putFact("rounds", rounds + " rounds" + (quick ? " **with `--quick`, which are not meaningful**" : ""));
        return results;
    }

    private Results readEarlierRun(Path record, Runner runner) throws IOException, InterruptedException {
        Results earlier = Results.read(record);
        Results current = describeRun(runner);
        for (String fact : List.of("commit", "java", "rounds")) {
            if (!earlier.fact(fact).equals(current.fact(fact))) {
                throw new ParameterException(
                        spec.commandLine(),
                        Lines.format(
                                "cannot resume: '%s' is %s in %s, but now %s",
                                fact, earlier.fact(fact), record, current.fact(fact)));
            }
        }
        return earlier;
    }

    /** Builds every contender, so that a missing one fails at once, and returns the benchmarks by name. */
    private Map<String, Host.Measurement<Table>> prepare(Runner runner) throws IOException, InterruptedException {
        Map<String, Host.Measurement<Table>> benchmarks = new LinkedHashMap<>();
        for (Scenario scenario : SCENARIOS) {
            runner.prepare(scenario, scenario.contenders());
            benchmarks.put(scenario.toString(), () -> runner.run(scenario, scenario.contenders()));
        }
        WanRuns.checkLink();
        FailoverRuns.checkEtcd();
        GO_STORES.forEach(StoreKind::build);
        HASHICORP_STORES.forEach(StoreKind::build);
        Path launcher = SidecarProcess.install();

        Host host = runner.host();
        PrintWriter progress = runner.progress();
        WriteRuns warm = writeRuns(List.of(64), 1, 0, 25, launcher);
        WriteRuns coldAndWarm = writeRuns(List.of(64, 1), 1, quick ? 1 : 5, 40, launcher);
        WanRuns wan = Wan.runs(Math.min(rounds, Wan.ROUNDS), quick, launcher);
        benchmarks.put(Results.GO_STORE, () -> coldAndWarm.measure(GO_STORES, LogLocation.DISK, host, progress));
        benchmarks.put(Results.MICRORAFT_STORE, () -> warm.measure(MICRORAFT_STORES, LogLocation.DISK, host, progress));
        Results.GROUP_COUNTS.forEach(groups -> benchmarks.put(
                Results.groups(groups),
                () -> writeRuns(List.of(64, 1), groups, 0, 25, launcher)
                        .measure(Results.GROUP_STORES, LogLocation.DISK, host, progress)));
        benchmarks.put(
                Results.HASHICORP_STORE, () -> warm.measure(HASHICORP_STORES, LogLocation.MEMORY, host, progress));
        benchmarks.put(Results.WAN, () -> wan.measure(host, progress));
        WriteRuns delayed = new WriteRuns(
                Load.combine(List.of(2, 10), List.of(64), 2_000, 64, true),
                new Workload(128, 1, Workload.SNAPSHOT_INTERVAL, true),
                0,
                quick ? 0 : 25,
                quick ? 1 : 2,
                rounds,
                null);
        benchmarks.put(
                Results.ROUND_TRIPS, () -> delayed.measure(Results.GROUP_STORES, LogLocation.DISK, host, progress));
        FailoverRuns failover = new FailoverRuns(
                List.of(ClusterKind.values()),
                List.of(Fault.values()),
                Results.GROUP_COUNTS,
                FailoverRuns.MEMBERS,
                Duration.ZERO,
                Duration.ofMillis(FailoverRuns.SETTLE_MILLIS),
                quick ? 1 : FailoverRuns.ROUNDS,
                launcher);
        benchmarks.put(Results.FAILOVER, () -> failover.measure(host, progress));
        return benchmarks;
    }

    private WriteRuns writeRuns(List<Integer> writers, int groups, int firstSeconds, int warmUpSeconds, Path launcher) {
        return new WriteRuns(
                writers.stream().map(Load::writers).toList(),
                Workload.small(groups),
                firstSeconds,
                quick ? 0 : warmUpSeconds,
                quick ? 1 : 2,
                rounds,
                launcher);
    }
}
