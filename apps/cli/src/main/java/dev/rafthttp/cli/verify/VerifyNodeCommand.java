package dev.rafthttp.cli.verify;

import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.admin.config.LogNames;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Examples;
import dev.rafthttp.cli.options.LogOptions;
import dev.rafthttp.cli.options.Logs;
import dev.rafthttp.cli.options.NetworkOptions;
import dev.rafthttp.cli.options.Values;
import dev.rafthttp.cli.sidecar.SidecarChecks;
import dev.rafthttp.cli.sidecar.SidecarFlags;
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
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code rafthttp verify-node}: is the sidecar of a node, and says which rules the node breaks. */
@Command(
        name = "verify-node",
        description =
                "Tries whether a Raft node keeps the rules for a node behind a sidecar. Give it the options of the"
                        + " node's sidecar, which it replaces, and start the node. It also simulates the node's peers, at their URLs.",
        exitCodeList = {
            "0:the node breaks no rule that could be seen",
            "1:the node breaks a rule, or nothing could be seen; or the command cannot run, or was told to stop",
            Commands.EXIT_2
        })
@Examples("""
        # Start this, and then the node of member 1.
        rafthttp verify-node --member-id 1 --cluster-id 1 --listen-node http://127.0.0.1:2411 \\
            --peer 1=http://127.0.0.1:2410 --peer 2=http://127.0.0.1:2420 \\
            --peer 3=http://127.0.0.1:2430 --patience 10s
        rafthttp verify-node --list
        """)
public final class VerifyNodeCommand implements Callable<Integer> {
    private static final String PATIENCE = "--patience";
    static final String ENTRIES = "--entries";
    private static final Duration DEFAULT_PATIENCE = Duration.ofSeconds(10);
    private static final int DEFAULT_ENTRIES = 10_000;
    private static final int MOST_ENTRIES = 1_000_000;

    /** A person may have to find the command that starts the node. */
    private static final Duration UNTIL_THE_NODE_COMES = Duration.ofMinutes(5);

    private static final int LEAST_PEERS = 2;

    private final ValidationErrors errors;
    private final PrintStream out;
    private final PrintStream err;
    private final CountDownLatch stop;

    @Mixin
    private LogOptions log;

    @Mixin
    private SidecarFlags sidecar;

    @Option(names = "--list", description = "print the rules, and nothing else")
    private boolean isList;

    @Option(
            names = PATIENCE,
            paramLabel = "TIME",
            description =
                    "how long the node may take for whatever it must do; longer than its election timeout (default"
                            + " 10s)")
    private @Nullable String patience;

    @Option(
            names = ENTRIES,
            paramLabel = "NUMBER",
            description = "after how many entries the node has made a snapshot, and its log no longer has the first one"
                    + " (default 10000)")
    private @Nullable String entries;

    @Parameters(paramLabel = "RULE", arity = "0..*", description = "the rules to try (default: all)")
    private List<String> rules = List.of();

    /**
     * @param errors the errors found so far
     * @param out gets the verdicts
     * @param err gets what the command is waiting for
     * @param stop ends the command when it reaches 0
     */
    public VerifyNodeCommand(ValidationErrors errors, PrintStream out, PrintStream err, CountDownLatch stop) {
        this.errors = errors;
        this.out = out;
        this.err = err;
        this.stop = stop;
    }

    @Override
    public Integer call() {
        if (isList) {
            errors.throwIfAny();
            for (Rule rule : Rule.values()) {
                out.printf("%-12s %s%n", rule, rule.text());
            }
            return 0;
        }
        Logs logs = log.check(errors);
        Set<Rule> chosen = chosen();
        Duration longest = Values.duration(PATIENCE, patience, errors).orElse(DEFAULT_PATIENCE);
        int many = Values.number(ENTRIES, entries, 1, MOST_ENTRIES, DEFAULT_ENTRIES, errors);
        SidecarOptions options = new SidecarChecks(sidecar, errors).conclude();
        if (options.peers().size() < LEAST_PEERS) {
            errors.missing(
                    "a member in --initial-cluster or --peer",
                    "three members or more, of which this command simulates all but the node's");
        }
        options.tls()
                .ifPresent(tls ->
                        errors.add("--peer-cert-file", tls.certFile().toString(), "no TLS with simulated peers"));
        options.forwardProxy()
                .ifPresent(
                        url -> errors.add(NetworkOptions.PROXY_URL, url.toString(), "no proxy with simulated peers"));
        errors.throwIfAny();
        LogNames names = new LogNames();
        options.names().names().forEach(names::put);
        quiet(logs).apply(names);
        Thread stopper = interruptAtStop(Thread.currentThread());
        try (NodeFixture fixture = new NodeFixture(options, longest, many)) {
            fixture.start();
            return verify(fixture, options, chosen);
        } catch (InterruptedException e) {
            throw new CannotRunException("told to stop", e);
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
                        // The command has ended before.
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
            Rule.named(name)
                    .ifPresentOrElse(
                            chosen::add,
                            () -> errors.add(
                                    "RULE",
                                    name,
                                    "one of "
                                            + Stream.of(Rule.values())
                                                    .map(Rule::toString)
                                                    .collect(Collectors.joining(", "))));
        }
        return chosen;
    }

    /** All failures of this sidecar are on purpose, so that its log is only for those who ask for the details. */
    private static Logs quiet(Logs logs) {
        return Set.of("debug", "trace").contains(logs.level()) ? logs : new Logs(logs.json(), "off");
    }

    private void waiting(String rule, String what) {
        err.printf("%-8s  %-11s  for %s%n", "waiting", rule, what);
    }

    private void awaitNode(NodeFixture fixture, SidecarOptions options) throws InterruptedException {
        String within = " within " + UNTIL_THE_NODE_COMES.toMinutes() + " minutes";
        waiting(
                "",
                "a request of the node of member " + options.names().shown(options.member()) + " at "
                        + options.listenNode() + ": start it");
        if (!fixture.requests().await(UNTIL_THE_NODE_COMES, fixture.requests()::hasBegun)) {
            throw new CannotRunException("no node has made a request" + within + ": is " + options.listenNode()
                    + " the sidecar that it uses?");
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
