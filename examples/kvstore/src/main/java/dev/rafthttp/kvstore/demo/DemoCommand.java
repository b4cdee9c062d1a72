package dev.rafthttp.kvstore.demo;

import dev.rafthttp.admin.config.LogNames;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Examples;
import dev.rafthttp.cli.options.LogOptions;
import dev.rafthttp.cli.options.Logs;
import dev.rafthttp.kvstore.command.StopSignal;
import dev.rafthttp.kvstore.kv.TransportFactory;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code rafthttp demo}: runs a cluster in one process, and kills its leader. */
@Command(
        name = "demo",
        description =
                "Runs the members of a replicated key-value store in one process, over loopback HTTP. Clients write,"
                        + " the leader is killed and comes back, and at the end the replicas are compared.",
        exitCodeList = {
            "0:the replicas are equal and hold every acknowledged write",
            "1:the replicas differ, an acknowledged write is missing, or the store stood still",
            Commands.EXIT_2
        })
@Examples("""
        rafthttp demo
        rafthttp demo --members 5 --keep
        """)
public final class DemoCommand implements Callable<Integer> {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    /** The transport and Raft. They would log every step of a failover. */
    private static final List<String> SILENT = List.of("dev.rafthttp", "io.microraft");

    private static final List<String> OTHERS = List.of("dev.rafthttp.kvstore", "dev.rafthttp.microraft");

    private final TransportFactory transports;
    private final ValidationErrors errors;
    private final PrintStream out;
    private final StopSignal stop;

    @Spec
    private CommandSpec spec;

    @Mixin
    private LogOptions log;

    @Option(
            names = "--members",
            paramLabel = "N",
            defaultValue = "3",
            description = "members, 3 to 9 (default ${DEFAULT-VALUE})")
    private int members;

    @Option(
            names = "--seconds",
            paramLabel = "N",
            defaultValue = "10",
            description = "how long to write, 1 to 3600 (default ${DEFAULT-VALUE})")
    private int seconds;

    @Option(
            names = "--writers",
            paramLabel = "N",
            defaultValue = "64",
            description = "clients, each with one write at a time, 1 to 4096 (default ${DEFAULT-VALUE})")
    private int writers;

    @Option(
            names = "--keep",
            description = "keep the members running until Ctrl-C; each of them serves PUT and GET /kv/{key}, and a web"
                    + " dashboard shows them")
    private boolean keep;

    @Option(
            names = "--seed",
            paramLabel = "N",
            description = "repeat the random choices of the run that printed this seed (default: a new seed each time)")
    private Long seed;

    /** @param errors the errors in the options that were found so far */
    public DemoCommand(TransportFactory transports, ValidationErrors errors, PrintStream out, StopSignal stop) {
        this.transports = transports;
        this.errors = errors;
        this.out = out;
        this.stop = stop;
    }

    @Override
    public Integer call() {
        Logs logs = log.check(errors);
        errors.throwIfAny();
        logs.apply(new LogNames(), SILENT, OTHERS);
        return new Demo(options(), transports, out, stop, PATIENCE).run();
    }

    private DemoOptions options() {
        try {
            return new DemoOptions(
                    members,
                    Duration.ofSeconds(seconds),
                    writers,
                    keep,
                    seed == null ? System.nanoTime() & Long.MAX_VALUE : seed);
        } catch (IllegalArgumentException outOfRange) {
            throw new ParameterException(spec.commandLine(), outOfRange.getMessage(), outOfRange);
        }
    }
}
