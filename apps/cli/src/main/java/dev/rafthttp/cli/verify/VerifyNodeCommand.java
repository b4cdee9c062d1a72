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
        description = "Run conformance checks against a node. Takes the options of the node's sidecar, which it"
                + " replaces, and simulates the node's peers at their URLs.",
        exitCodeList = {
            "0:No check failed",
            "1:A check failed, none could run, or the command was interrupted",
            Commands.EXIT_2
        })
@Examples("""
        # Start this, and then the node of member 1.
        rafthttp verify-node --member-id 1 --cluster-id 1 --listen-node http://127.0.0.1:2411 \\
            --peer 1=http://127.0.0.1:2410 --peer 2=http://127.0.0.1:2420 \\
            --peer 3=http://127.0.0.1:2430 --timeout 10s
        rafthttp verify-node --list
        """)
public final class VerifyNodeCommand implements Callable<Integer> {
    private static final String TIMEOUT = "--timeout";
    static final String ENTRIES = "--entries";
    private static final int MOST_ENTRIES = 1_000_000;

    /** Generous, because the user may start the node by hand. */
    private static final Duration UNTIL_THE_NODE_COMES = Duration.ofMinutes(5);

    private static final int LEAST_PEERS = 2;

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
            description = "Time that the node has for each step. Must exceed its election timeout.")
    private Duration timeout = Duration.ZERO;

    @Option(
            names = ENTRIES,
            paramLabel = "N",
            defaultValue = "10000",
            description = "Number of entries after which the node has taken a snapshot and compacted its log.")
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
    public Integer call() {
        if (isList) {
            for (Rule rule : Rule.values()) {
                out.printf("%-12s %s%n", rule, rule.text());
            }
            return 0;
        }
        Set<Rule> chosen = chosen();
        if (timeout.isZero()) {
            throw OptionException.invalid(TIMEOUT, 0, "more than 0");
        }
        if (entries < 1 || entries > MOST_ENTRIES) {
            throw OptionException.invalid(ENTRIES, entries, "a number from 1 to " + MOST_ENTRIES);
        }
        SidecarOptions options = sidecar.options(new Listeners());
        sidecar.checkPlainAndDirect("verify-node", options.cluster());
        if (options.cluster().peers().size() < LEAST_PEERS) {
            throw OptionException.missing(
                    "a member in --initial-cluster or --peer",
                    "three members or more, of which this command simulates all but the node's");
        }
        // The checks cause sidecar failures on purpose, so its warnings would be misleading.
        log.applyIfVerbose();
        Thread stopper = interruptAtStop(Thread.currentThread());
        try (NodeFixture fixture = new NodeFixture(options, timeout, entries)) {
            fixture.start();
            return verify(fixture, options, chosen);
        } catch (InterruptedException e) {
            throw new CannotRunException("interrupted", e);
        } finally {
            stopper.interrupt();
        }
    }

    private Thread interruptAtStop(Thread command) {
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

    private Set<Rule> chosen() {
        Set<Rule> chosen = rules.isEmpty() ? EnumSet.allOf(Rule.class) : EnumSet.noneOf(Rule.class);
        for (String name : rules) {
            String all = Stream.of(Rule.values()).map(Rule::toString).collect(Collectors.joining(", "));
            chosen.add(Rule.named(name).orElseThrow(() -> OptionException.invalid("RULE", name, "one of " + all)));
        }
        return chosen;
    }

    private void waiting(String rule, String what) {
        err.printf("%-8s  %-11s  for %s%n", "waiting", rule, what);
    }

    private void awaitNode(NodeFixture fixture, SidecarOptions options) throws InterruptedException {
        String within = " within " + UNTIL_THE_NODE_COMES.toMinutes() + " minutes";
        waiting(
                "",
                "a request of the node of member " + options.cluster().names().shown(options.member()) + " at "
                        + options.api().listen() + ": start it");
        if (!fixture.requests().await(UNTIL_THE_NODE_COMES, fixture.requests()::hasBegun)) {
            throw new CannotRunException("no node has made a request" + within + ": is "
                    + options.api().listen() + " the sidecar that it uses?");
        }
        waiting("", "the node to ask its silent peers for votes");
        if (!fixture.cluster().fallSilent(UNTIL_THE_NODE_COMES)) {
            throw new CannotRunException("the node has not asked its peers for votes" + within
                    + ": is it a voter, and does it have the same member IDs as this command?");
        }
    }

    private int verify(NodeFixture fixture, SidecarOptions options, Set<Rule> chosen) throws InterruptedException {
        awaitNode(fixture, options);
        Map<Kind, Integer> counts = new EnumMap<>(Kind.class);
        for (Rule rule : chosen) {
            waiting(rule.toString(), rule.awaited());
            Verdict verdict = rule.tryOn(fixture);
            counts.merge(verdict.kind(), 1, Integer::sum);
            out.printf("%-8s  %-11s  %s%n", verdict.kind(), rule, verdict.seen());
            if (verdict.kind() == Kind.FAILED) {
                out.printf("%-21s  Rule: %s%n%-21s  See %s%n", "", rule.text(), "", rule.page());
            }
        }
        int passed = counts.getOrDefault(Kind.PASSED, 0);
        int failed = counts.getOrDefault(Kind.FAILED, 0);
        out.println(passed + " passed, " + failed + " failed, " + counts.getOrDefault(Kind.SKIPPED, 0) + " skipped");
        return failed == 0 && passed > 0 ? 0 : 1;
    }
}
