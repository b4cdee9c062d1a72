package dev.rafthttp.cli.status;

import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Examples;
import dev.rafthttp.cli.options.LogOptions;
import dev.rafthttp.cli.tap.TapClient;
import dev.rafthttp.cli.tap.TapSource;
import java.io.PrintStream;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code rafthttp status}: prints a summary of the cluster status. */
@Command(
        name = "status",
        description = "Print the status of a running sidecar or relay. Shows problems, the leader, the quorum, each"
                + " member's lag, the last election and recent outages.",
        exitCodeList = {
            "0:No problems",
            "1:The sidecar or relay is unreachable or rejected the request",
            Commands.EXIT_2,
            "3:The cluster has problems, listed at the top of the output"
        })
@Examples("""
        rafthttp status --node http://127.0.0.1:2381
        """)
public final class StatusCommand implements Callable<Integer> {
    private static final int EXIT_UNHEALTHY = 3;

    private final PrintStream out;

    @Mixin
    private final LogOptions log = new LogOptions();

    @Mixin
    private final TapSource source = new TapSource();

    public StatusCommand(PrintStream out) {
        this.out = out;
    }

    @Override
    public Integer call() throws InterruptedException {
        log.apply();
        try (TapClient client = source.connect(true)) {
            StatusReport report = new StatusReport(client.status());
            out.print(report.text());
            return report.problems().isEmpty() ? 0 : EXIT_UNHEALTHY;
        }
    }
}
