package dev.rafthttp.chaos;

import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Collectors;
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
                + " lost writes and recovery times, then removes the clusters.",
        exitCodeListHeading = "Exit status:%n",
        exitCodeList = {
            "0:all clusters recovered with identical replicas, no lost writes" + " and no safety violations",
            "1:a check failed or a scenario could not be run",
            "2:invalid usage"
        })
final class ClusterCommand implements Callable<Integer> {
    private static final long[] SEEDS = {1, 2, 3};

    /**
     * The request timeout. It is long enough for a healthy cluster, and short enough that writes fail quickly during a
     * fault.
     */
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(1);

    private final Path directory;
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

    @Option(names = "--keep", description = "keep a failed cluster running for inspection")
    private boolean keep;

    /** @param directory the directory that contains the compose files */
    ClusterCommand(Path directory, PrintStream out) {
        this.directory = directory;
        this.out = out;
    }

    @Override
    public Integer call() throws InterruptedException {
        if (differential) {
            return compare();
        }
        List<Scenario> scenarios = scenarios();
        List<Kind> kinds = kinds();
        if (list) {
            scenarios.forEach(scenario -> out.println(scenario.label()));
            return ExitCode.OK;
        }
        if (!isDockerRunning()) {
            return ExitCode.SOFTWARE;
        }
        Table table = new Table();
        for (Kind kind : kinds) {
            run(kind, scenarios, table);
        }
        table.print(out);
        return table.isSuccessful() ? ExitCode.OK : ExitCode.SOFTWARE;
    }

    private int compare() throws InterruptedException {
        if (!clusters.isEmpty() || !seeds.isEmpty() || keep) {
            throw new ParameterException(
                    spec.commandLine(), "--differential cannot be combined with --cluster, --seed or --keep");
        }
        List<Outage> outages = select(Outage.ALL, Outage::label);
        List<Kind> kinds = nodes.isEmpty()
                ? Differential.KINDS
                : nodes.stream().map(this::kindOf).distinct().toList();
        if (list) {
            outages.forEach(outage -> out.println(outage.label()));
            return ExitCode.OK;
        }
        if (!isDockerRunning()) {
            return ExitCode.SOFTWARE;
        }
        Matrix matrix = new Differential(directory, out).run(outages, kinds);
        matrix.print(out);
        return matrix.isSuccessful() ? ExitCode.OK : ExitCode.SOFTWARE;
    }

    private boolean isDockerRunning() {
        boolean running = Docker.isRunning();
        if (!running) {
            out.println("rafthttp-cluster: cannot connect to Docker; start dockerd");
        }
        return running;
    }

    private void run(Kind kind, List<Scenario> scenarios, Table table) throws InterruptedException {
        out.println("starting cluster from " + kind.file());
        String running = "start";
        boolean failed = true;
        Cluster cluster = new Cluster(kind, directory, REQUEST_TIMEOUT);
        try {
            cluster.start();
            for (Scenario scenario : scenarios) {
                running = scenario.label();
                out.println(kind.label() + " " + running);
                table.add(kind, scenario, scenario.run(cluster, running, out));
            }
            failed = false;
        } catch (RuntimeException failure) {
            out.println("FAILED: " + failure);
            table.addFailure(kind, running, failure);
        } finally {
            Path log = directory.resolve("tests/chaos/target/" + kind.label() + ".log");
            cluster.saveLogs(log);
            out.println("container logs saved to " + log);
            if (kind.hasSidecars()) {
                table.add(kind, SafetyLog.read(log));
            }
            if (failed && keep) {
                out.println("cluster left running: " + cluster);
            } else {
                cluster.close();
            }
        }
    }

    private List<Kind> kinds() {
        List<Kind> kv = nodes.isEmpty()
                ? List.of(Kind.KV)
                : nodes.stream().map(this::kindOf).toList();
        if (clusters.isEmpty()) {
            return nodes.isEmpty() ? List.of(Kind.KV, Kind.ETCD) : kv;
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
        return switch (node) {
            case "microraft" -> Kind.KV;
            case "go" -> Kind.KV_GO;
            case "sharded" -> Kind.KV_SHARDED;
            case "rust" -> Kind.KV_RUST;
            case "openraft" -> Kind.KV_OPENRAFT;
            case "hashicorp" -> Kind.KV_HASHICORP;
            case "control-hashicorp" -> Kind.CONTROL_HASHICORP;
            case "control" -> Kind.CONTROL;
            default ->
                throw invalidValue(
                        "--node",
                        node,
                        "microraft, go, sharded, rust, openraft, hashicorp, control-hashicorp or control");
        };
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
