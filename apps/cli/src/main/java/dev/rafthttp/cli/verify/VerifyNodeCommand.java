package dev.rafthttp.cli.verify;

import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Examples;
import dev.rafthttp.cli.options.Listeners;
import dev.rafthttp.cli.options.LogOptions;
import dev.rafthttp.cli.options.OptionException;
import dev.rafthttp.cli.sidecar.SidecarArguments;
import dev.rafthttp.cli.verify.Verdict.Kind;
import dev.rafthttp.sidecar.SidecarOptions;
import dev.rafthttp.sidecar.peers.MemberNames;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code rafthttp verify-node}: acts as a node's sidecar and checks the node against the client contract. */
@Command(
        name = "verify-node",
        description = "Run conformance checks against a node. This command simulates the node's sidecar and its"
                + " peers. It accepts all sidecar options, and uses those for the members and the HTTP API.",
        exitCodeList = {
            "0:No check failed",
            "1:A check failed, no check could run, or the command was interrupted",
            Commands.EXIT_2
        })
@Examples("""
        # Run this command, then start the node as member 1.
        rafthttp verify-node --member-id 1 --cluster-id 1 --listen-node http://127.0.0.1:2411 \\
            --peer 1=http://127.0.0.1:2410 --peer 2=http://127.0.0.1:2420 \\
            --peer 3=http://127.0.0.1:2430 --timeout 10s
        rafthttp verify-node --list
        """)
public final class VerifyNodeCommand implements Callable<Integer> {
    private static final String PAGE = "docs/reference/session.md#the-contract";
    private static final String TIMEOUT = "--timeout";
    static final String ENTRIES = "--entries";
    private static final int MAX_ENTRIES = 1_000_000;

    /** How long to wait for the node to start. The timeout is long because the user may start the node by hand. */
    private static final Duration NODE_START_TIMEOUT = Duration.ofMinutes(5);

    private static final int MIN_PEERS = 2;

    private final PrintStream out;
    private final PrintStream err;
    private final CountDownLatch stop;

    @Mixin
    private final LogOptions log = new LogOptions();

    @Mixin
    private final SidecarArguments sidecar = new SidecarArguments();

    @Option(names = "--list", fallbackValue = "true", description = "Print the rules and exit.")
    private boolean isList;

    @Option(
            names = TIMEOUT,
            paramLabel = "DURATION",
            defaultValue = "10s",
            description = "Time limit for each step. Must exceed the node's election timeout.")
    private Duration timeout = Duration.ZERO;

    @Option(
            names = ENTRIES,
            paramLabel = "N",
            defaultValue = "10000",
            description = "Number of entries to append so that the node snapshots and compacts its log.")
    private int entries;

    @Parameters(paramLabel = "RULE", arity = "0..*", description = "Rules to check. Default: all.")
    private List<String> rules = List.of();

    /**
     * @param out receives the results
     * @param err receives progress messages
     * @param stop counted down to stop the command
     */
    public VerifyNodeCommand(PrintStream out, PrintStream err, CountDownLatch stop) {
        this.out = out;
        this.err = err;
        this.stop = stop;
    }

    @Override
    public Integer call() throws IOException {
        if (isList) {
            for (Rule rule : Rule.values()) {
                out.printf("%-12s %s%n", rule, rule.text());
            }
            return 0;
        }
        Set<Rule> selectedRules = selectedRules();
        if (timeout.isZero()) {
            throw OptionException.because(TIMEOUT, 0, "must be positive");
        }
        if (entries < 1 || entries > MAX_ENTRIES) {
            throw OptionException.because(ENTRIES, entries, "must be between 1 and " + MAX_ENTRIES);
        }
        SidecarOptions options = sidecar.options(new Listeners());
        if (options.cluster().peers().size() < MIN_PEERS) {
            throw OptionException.missing("members", "list at least three in --initial-cluster or --peer");
        }
        log.apply();
        Thread stopper = interruptOnStop(Thread.currentThread());
        try (SimulatedCluster cluster = new SimulatedCluster(options)) {
            cluster.start();
            awaitNode(cluster, options);
            return verify(new Checks(cluster, timeout, entries), selectedRules);
        } catch (InterruptedException e) {
            throw new CannotRunException("verification interrupted", e);
        } finally {
            stopper.interrupt();
        }
    }

    private Thread interruptOnStop(Thread command) {
        Thread stopper = new Thread(
                () -> {
                    try {
                        stop.await();
                        command.interrupt();
                    } catch (InterruptedException e) {
                        // The command has already finished.
                        Thread.currentThread().interrupt();
                    }
                },
                "stopper");
        stopper.setDaemon(true);
        stopper.start();
        return stopper;
    }

    private Set<Rule> selectedRules() {
        Set<Rule> selectedRules = rules.isEmpty() ? EnumSet.allOf(Rule.class) : EnumSet.noneOf(Rule.class);
        for (String name : rules) {
            String all = Stream.of(Rule.values()).map(Rule::toString).collect(Collectors.joining(", "));
            selectedRules.add(Stream.of(Rule.values())
                    .filter(rule -> rule.toString().equals(name))
                    .findFirst()
                    .orElseThrow(() -> OptionException.invalid("RULE", name, "one of " + all)));
        }
        return selectedRules;
    }

    private void printProgress(String awaited) {
        err.printf("%-8s  %-11s  for %s%n", "waiting", "", awaited);
    }

    private void awaitNode(SimulatedCluster cluster, SidecarOptions options) throws InterruptedException {
        String within = " within " + NODE_START_TIMEOUT.toMinutes() + " minutes";
        printProgress("member " + new MemberNames(options.cluster().names()).displayName(options.member())
                + " to connect to " + options.api().listen() + " (start the node now)");
        if (!cluster.await(NODE_START_TIMEOUT, () -> cluster.sidecar().sessions() > 0)) {
            throw new CannotRunException(
                    "no node connected" + within + "; check that the node uses the same IDs and the sidecar URL "
                            + options.api().listen());
        }
        printProgress("the node to start an election");
        if (!cluster.fallSilent(NODE_START_TIMEOUT)) {
            throw new CannotRunException("the node did not start an election" + within
                    + "; check that it is a voter and uses the same member IDs as this command");
        }
    }

    private int verify(Checks checks, Set<Rule> selectedRules) throws InterruptedException {
        Map<Kind, Integer> counts = new EnumMap<>(Kind.class);
        for (Rule rule : selectedRules) {
            Verdict verdict = rule.check(checks);
            counts.merge(verdict.kind(), 1, Integer::sum);
            out.printf("%-8s  %-11s  %s%n", verdict.kind(), rule, verdict.detail());
            if (verdict.kind() == Kind.FAILED) {
                out.printf("%-21s  Rule: %s%n%-21s  See %s%n", "", rule.text(), "", PAGE);
            }
        }
        int passed = counts.getOrDefault(Kind.PASSED, 0);
        int failed = counts.getOrDefault(Kind.FAILED, 0);
        out.println(passed + " passed, " + failed + " failed, " + counts.getOrDefault(Kind.SKIPPED, 0) + " skipped");
        return failed == 0 && passed > 0 ? 0 : 1;
    }
}
