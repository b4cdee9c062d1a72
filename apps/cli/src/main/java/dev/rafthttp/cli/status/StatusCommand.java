package dev.rafthttp.cli.status;

import dev.rafthttp.admin.config.LogNames;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Examples;
import dev.rafthttp.cli.options.LogOptions;
import dev.rafthttp.cli.tap.TapClient;
import dev.rafthttp.cli.tap.TapSource;
import java.io.PrintStream;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code rafthttp status}: prints the essentials of the dashboard. */
@Command(
        name = "status",
        description =
                "Prints the cluster as a running sidecar or relay sees it: what is wrong, the leader, the quorum, the"
                        + " lag of each member, and the last election.",
        exitCodeList = {
            "0:nothing is wrong",
            "1:the sidecar or relay cannot be reached, or refuses the request",
            Commands.EXIT_2,
            "3:something is wrong with the cluster; the first lines say what"
        })
@Examples("""
        rafthttp status --node http://127.0.0.1:2381
        """)
public final class StatusCommand implements Callable<Integer> {
    private static final int UNHEALTHY = 3;

    private final ValidationErrors errors;
    private final PrintStream out;

    @Mixin
    private LogOptions log;

    @Mixin
    private TapSource source;

    /** @param errors the errors found so far */
    public StatusCommand(ValidationErrors errors, PrintStream out) {
        this.errors = errors;
        this.out = out;
    }

    @Override
    public Integer call() throws InterruptedException {
        log.check(errors).apply(new LogNames());
        try (TapClient client = source.connect(true, errors)) {
            StatusReport report = new StatusReport(client.status());
            out.print(report.text());
            return report.problems().isEmpty() ? 0 : UNHEALTHY;
        }
    }
}
