package dev.rafthttp.chaos;

import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Implements the {@code rafthttp-cluster} command. */
@Command(
        name = "rafthttp-cluster",
        description = "Starts Docker Compose clusters and injects faults under write load. Reports"
                + " lost writes, stale reads and recovery times, then removes the clusters.",
        exitCodeListHeading = "Exit status:%n",
        exitCodeList = {
            "0:all clusters recovered with identical replicas, no lost writes, no stale reads and no safety violations",
            "1:a check failed or a scenario could not be run",
            "2:invalid usage"
        })
final class ClusterCommand implements Callable<Integer> {
    private static final long[] SEEDS = {1, 2, 3};
    private static final List<String> OVERRIDE_FILES = List.of(
            "docker-compose.override.yml",
            "docker-compose.override.yaml",
            "compose.override.yml",
            "compose.override.yaml");

    /**
     * The request timeout. It is long enough for a healthy cluster, and short enough that writes fail quickly during a
     * fault.
     */
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(1);

    private final Path checkout;
    private final PrintStream out;

    @Spec
    private CommandSpec spec;

    @Option(
            names = "--cluster",
            paramLabel = "kv|etcd",
            description = "cluster type: key-value nodes with sidecars, or etcd members with relays (default: both)")
    private List<String> clusters = List.of();

    @Option(
            names = "--node",
            paramLabel = "TYPE",
            description = "node type for the kv cluster: microraft (rafthttp node), go (examples/etcd-raft),"
                    + " sharded (etcd-raft's sharded store), rust (examples/raft-rs), openraft (examples/openraft),"
                    + " hashicorp (examples/hashicorp-raft), control-hashicorp (on NetworkTransport) or control"
                    + " (etcd-raft on etcd's transport); repeatable;"
                    + " implies --cluster=kv unless --cluster is set (default: microraft)")
    private List<String> nodes = List.of();

    @Option(
            names = "--compose-file",
            paramLabel = "FILE",
            description = "test your own node, which FILE defines as node-a, node-b and node-c; see " + Contract.GUIDE)
    private @Nullable Path ownFile;

    @Option(
            names = "--linearizable-reads",
            description = "read from every member during the faults, and fail on a stale read; always on for the"
                    + " example stores that promise linearizable reads")
    private boolean linearizableReads;

    @Option(
            names = "--tls",
            description = "use mutual TLS between the sidecars; only for --compose-file and for the kv cluster with"
                    + " microraft nodes, which is then the default")
    private boolean tls;

    @Option(
            names = "--differential",
            description = "compare node types in the 30-second outage scenarios (all types unless --node is set)")
    private boolean differential;

    @Option(names = "--scenario", paramLabel = "NAME", description = "scenario to run; repeatable (default: all)")
    private List<String> selectedNames = List.of();

    @Option(
            names = "--seed",
            paramLabel = "N",
            description = "seed for a random scenario; repeatable (default: 1, 2 and 3)")
    private List<Long> seeds = List.of();

    @Option(
            names = "--faults",
            paramLabel = "N",
            defaultValue = "10",
            description = "number of random faults per seed, 1 to 1000 (default: ${DEFAULT-VALUE})")
    private int faults;

    @Option(names = "--list", description = "list the scenarios and exit")
    private boolean list;

    @Option(names = "--keep", description = "keep a failed or interrupted cluster running for inspection")
    private boolean keep;

    ClusterCommand(Path checkout, PrintStream out) {
        this.checkout = checkout;
        this.out = out;
    }

    @Override
    public Integer call() throws InterruptedException {
        if (ownFile != null && (differential || !clusters.isEmpty() || !nodes.isEmpty())) {
            throw new ParameterException(
                    spec.commandLine(), "--compose-file cannot be combined with --cluster, --node or --differential");
        }
        if (ownFile != null && !Files.isRegularFile(ownFile)) {
            throw invalidValue("--compose-file", ownFile.toString(), "an existing file");
        }
        if (differential) {
            return compare();
        }
        List<Scenario> scenarios = scenarios();
        List<Kind> kinds = kinds();
        for (Kind kind : kinds) {
            if (tls && !kind.supportsTls()) {
                throw new ParameterException(
                        spec.commandLine(),
                        "--tls is not supported for " + kind.label() + "; use --node microraft or --compose-file");
            }
        }
        if (list) {
            scenarios.forEach(scenario -> out.println(scenario.label()));
            return ExitCode.OK;
        }
        warnOfIgnoredFiles();
        Prerequisites.check(checkout, out::println);
        Table table = new Table();
        for (Kind kind : kinds) {
            run(kind, scenarios, table);
        }
        table.print(out);
        return table.isSuccessful() ? ExitCode.OK : ExitCode.SOFTWARE;
    }

    private int compare() throws InterruptedException {
        if (!clusters.isEmpty() || !seeds.isEmpty() || keep || tls || linearizableReads) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--differential cannot be combined with --cluster, --seed, --keep, --tls or --linearizable-reads");
        }
        List<Outage> outages = select(Outage.ALL, Outage::label);
        List<Kind> kinds = nodes.isEmpty()
                ? Differential.KINDS
                : nodes.stream().map(this::kindOf).distinct().toList();
        if (list) {
            outages.forEach(outage -> out.println(outage.label()));
            return ExitCode.OK;
        }
        warnOfIgnoredFiles();
        Prerequisites.check(checkout, out::println);
        Matrix matrix = new Differential(checkout, out).run(outages, kinds);
        matrix.print(out);
        return matrix.isSuccessful() ? ExitCode.OK : ExitCode.SOFTWARE;
    }

    /** {@code docker compose} reads these files by itself, so a user would expect them to apply here too. */
    private void warnOfIgnoredFiles() {
        Optional<Path> used =
                Optional.ofNullable(ownFile).map(file -> file.toAbsolutePath().normalize());
        Stream<String> overrides = Stream.concat(Stream.of(checkout, Path.of("")), used.map(Path::getParent).stream())
                .flatMap(folder -> OVERRIDE_FILES.stream()
                        .map(name -> folder.resolve(name).toAbsolutePath().normalize()))
                .distinct()
                .filter(file -> Files.exists(file) && !used.equals(Optional.of(file)))
                .map(Path::toString);
        Stream<String> variable =
                Stream.ofNullable(System.getenv("COMPOSE_FILE")).map(value -> "COMPOSE_FILE=" + value);
        Stream.concat(overrides, variable)
                .forEach(ignored -> out.println("WARNING: ignoring " + ignored + "; the tests use your own node only"
                        + " from --compose-file (see " + Contract.GUIDE + ")"));
    }

    /** Runs the scenarios on one cluster, up to the first one that fails. */
    private void run(Kind kind, List<Scenario> scenarios, Table table) throws InterruptedException {
        Cluster cluster;
        try {
            cluster = new Cluster(kind, checkout, Optional.ofNullable(ownFile), tls, REQUEST_TIMEOUT, out);
        } catch (TestFailure invalid) {
            table.addFailure(kind, "start", invalid);
            return;
        }
        if (!keep) {
            cluster.removeOnInterrupt();
        }
        out.println(kind.label() + ": starting " + cluster);
        int earlierProblems = table.problems();
        Scenario running = null;
        Path log = checkout.resolve(Cluster.LOG_DIRECTORY).resolve(kind.label() + ".log");
        try {
            cluster.start();
            // A scenario that fails may leave a sidecar that cannot report.
            cluster.collectEvidence();
            WriteCheck writes = new WriteCheck();
            for (int i = 0; i < scenarios.size() && table.problems() == earlierProblems; i++) {
                running = scenarios.get(i);
                out.println(kind.label() + " " + running.label());
                boolean checksReads = linearizableReads || kind.hasLinearizableReads();
                try {
                    table.add(kind, running, running.run(cluster, writes, checksReads, out));
                } catch (RuntimeException failure) {
                    table.addAborted(kind, running);
                    throw failure;
                }
                cluster.collectEvidence();
                cluster.saveLogs(log);
                if (!SafetyLog.violations(log, kind).isEmpty()) {
                    throw new TestFailure("a safety violation was logged during this scenario");
                }
            }
        } catch (RuntimeException failure) {
            table.addFailure(kind, running == null ? "start" : running.label(), failure);
        } finally {
            boolean hasScenarioFailed = table.problems() > earlierProblems;
            cluster.saveLogs(log);
            out.println(kind.label() + ": container logs saved to " + log);
            if (kind.hasSidecars() && running != null) {
                table.addSafety(kind, SafetyLog.violations(log, kind), cluster.evidence());
            }
            boolean hasFailed = table.problems() > earlierProblems;
            if (hasFailed) {
                table.addAdvice(kind.label() + ": the logs are in " + log + ", with times in UTC");
                table.addAdvice(
                        kind.label() + ": repeat with " + repeatCommand(kind, hasScenarioFailed ? running : null));
            }
            if (hasFailed && keep) {
                table.addAdvice(kind.label() + ": the cluster is still running; manage it with " + cluster);
            } else {
                cluster.close();
            }
        }
    }

    /** @param scenario the scenario that failed, or null to repeat the whole run */
    private String repeatCommand(Kind kind, @Nullable Scenario scenario) {
        String safety = System.getenv("CHECK_SAFETY");
        String program = (safety == null ? "" : "CHECK_SAFETY=" + shellWord(safety) + " ")
                + (Docker.buildsImages() ? "" : "BUILD_IMAGES=false ")
                + checkout.resolve("bin/rafthttp-cluster") + " ";
        if (scenario == null) {
            return (program
                            + spec.commandLine().getParseResult().originalArgs().stream()
                                    .map(ClusterCommand::shellWord)
                                    .collect(Collectors.joining(" ")))
                    .strip();
        }
        String cluster = ownFile == null
                ? kind.nodeType().map(type -> "--node " + type).orElse("--cluster etcd")
                : "--compose-file " + shellWord(ownFile.toString());
        return program
                + cluster
                + (tls ? " --tls" : "")
                + (linearizableReads ? " --linearizable-reads " : " ")
                + scenario.options();
    }

    private static String shellWord(String word) {
        return word.matches("[\\w./=-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
    }

    private List<Kind> kinds() {
        if (ownFile != null) {
            return List.of(Kind.OWN);
        }
        List<Kind> kv = nodes.isEmpty()
                ? List.of(Kind.KV)
                : nodes.stream().map(this::kindOf).toList();
        if (clusters.isEmpty()) {
            return nodes.isEmpty() && !tls ? List.of(Kind.KV, Kind.ETCD) : kv;
        }
        List<Kind> kinds = new ArrayList<>();
        for (String name : clusters) {
            switch (name) {
                case "kv" -> kinds.addAll(kv);
                case "etcd" -> kinds.add(Kind.ETCD);
                default -> throw invalidValue("--cluster", name, "kv or etcd");
            }
        }
        return kinds;
    }

    private Kind kindOf(String node) {
        List<String> types = Stream.of(Kind.values())
                .flatMap(kind -> kind.nodeType().stream())
                .toList();
        return Stream.of(Kind.values())
                .filter(kind -> kind.nodeType().equals(Optional.of(node)))
                .findFirst()
                .orElseThrow(() -> invalidValue("--node", node, "one of " + String.join(", ", types)));
    }

    private List<Scenario> scenarios() {
        if (faults < 1 || faults > 1_000) {
            throw invalidValue("--faults", Integer.toString(faults), "between 1 and 1000");
        }
        List<Scenario> all = new ArrayList<>();
        for (Fault fault : Fault.values()) {
            if (fault.needsHealing()) {
                all.add(Scenario.leaderFault(fault));
            }
        }
        all.add(Scenario.rollingRestart());
        List<Long> chosen = seeds.isEmpty() ? Arrays.stream(SEEDS).boxed().toList() : seeds;
        chosen.forEach(seed -> all.add(Scenario.random(seed, faults)));
        return select(all, Scenario::label);
    }

    /** Returns the scenarios selected by {@code --scenario}. */
    private <T> List<T> select(List<T> all, Function<T, String> label) {
        if (selectedNames.isEmpty()) {
            return all;
        }
        List<T> selected = new ArrayList<>();
        for (String name : selectedNames) {
            selected.add(all.stream()
                    .filter(scenario -> label.apply(scenario).equals(name))
                    .findFirst()
                    .orElseThrow(() -> invalidValue(
                            "--scenario",
                            name,
                            "one of " + all.stream().map(label).collect(Collectors.joining(", ")))));
        }
        return selected;
    }

    private ParameterException invalidValue(String option, String value, String expected) {
        return new ParameterException(
                spec.commandLine(), "invalid value '" + value + "' for " + option + ": must be " + expected);
    }
}
