package dev.rafthttp.kvstore.demo;

import dev.rafthttp.kvstore.command.StopSignal;
import java.io.PrintStream;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The {@code kvstore demo} command, which runs a cluster in one process and kills its leader. */
@Command(
        name = "demo",
        description = "Run a cluster in one process, kill its leader under load, and compare the replicas.",
        exitCodeListHeading = "%nExit status:%n",
        exitCodeList = {
            "0:The replicas are equal and contain every acknowledged write.",
            "1:The replicas differ, an acknowledged write is missing, or the cluster made no progress.",
            "2:An option is invalid."
        })
public final class DemoCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final PrintStream out;
    private final StopSignal stop;

    @Spec
    private CommandSpec spec;

    @Option(names = "--members", paramLabel = "N", description = "Number of members (3 to 9).")
    private int members = 3;

    @Option(names = "--seconds", paramLabel = "N", description = "Duration of the write load in seconds (1 to 3600).")
    private int seconds = 10;

    @Option(names = "--writers", paramLabel = "N", description = "Number of concurrent writers (1 to 4096).")
    private int writers = 64;

    @Option(names = "--keep", description = "Keep the cluster running and serving /kv/{key} until interrupted.")
    private boolean keep;

    @Option(
            names = "--dashboard",
            description =
                    "Serve a dashboard for each member, and keep writing slowly after the summary. Implies --keep.")
    private boolean dashboard;

    @Option(names = "--seed", paramLabel = "N", description = "Random seed for reproducing a run.")
    private @Nullable Long seed;

    public DemoCommand(PrintStream out, StopSignal stop) {
        this.out = out;
        this.stop = stop;
    }

    @Override
    public Integer call() {
        // kvstore-logback.xml reads this property when the first logger is created.
        System.setProperty("kvstore.log.level", "error");
        return new Demo(options(), out, stop, TIMEOUT).run();
    }

    private DemoOptions options() {
        try {
            return new DemoOptions(
                    members,
                    Duration.ofSeconds(seconds),
                    writers,
                    keep || dashboard,
                    dashboard,
                    seed == null ? System.nanoTime() & Long.MAX_VALUE : seed);
        } catch (IllegalArgumentException outOfRange) {
            throw new ParameterException(spec.commandLine(), outOfRange.getMessage(), outOfRange);
        }
    }
}
