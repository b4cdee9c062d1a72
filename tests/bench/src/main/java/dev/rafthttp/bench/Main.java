package dev.rafthttp.bench;

import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Runs {@code bin/rafthttp-bench COMMAND}. */
@Command(
        name = "rafthttp-bench",
        description = "Benchmarks rafthttp and alternative transports end to end over loopback.",
        subcommands = {
            Throughput.class,
            Replay.class,
            Paced.class,
            Mixed.class,
            Snapshots.class,
            Peers.class,
            Writes.class,
            Failover.class,
            Wan.class,
            Compare.class,
            Report.class
        },
        mixinStandardHelpOptions = true)
final class Main {
    private Main() {}

    static CommandLine commandLine() {
        return new CommandLine(new Main()).setCaseInsensitiveEnumValuesAllowed(true);
    }

    @Command(
            name = "jmh",
            description = "Run the codec microbenchmarks. Pass JMH options after --, for example: jmh -- -prof gc")
    void jmh(@Parameters(paramLabel = "JMH-OPTION", arity = "0..*") String @Nullable [] options) throws IOException {
        org.openjdk.jmh.Main.main(options == null ? new String[0] : options);
    }

    public static void main(String[] args) {
        System.exit(commandLine().execute(args));
    }
}
