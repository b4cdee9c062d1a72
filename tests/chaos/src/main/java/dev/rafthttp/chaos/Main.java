package dev.rafthttp.chaos;

import dev.rafthttp.testkit.Checkout;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/** Runs {@code rafthttp-cluster}. */
public final class Main {
    private Main() {}

    /**
     * Runs the command and exits with its status.
     *
     * @param args the command-line arguments
     */
    public static void main(String[] args) {
        System.exit(run(args, Checkout.root(), System.out, System.err));
    }

    /** Runs the command and returns its exit status. */
    static int run(String[] options, Path checkout, PrintStream out, PrintStream err) {
        CommandLine commandLine = new CommandLine(new ClusterCommand(checkout, out));
        commandLine
                .getCommandSpec()
                .addOption(OptionSpec.builder("-h", "--help")
                        .usageHelp(true)
                        .description("show this help and exit")
                        .build());
        commandLine.setOut(new PrintWriter(out, true, StandardCharsets.UTF_8));
        commandLine.setParameterExceptionHandler((error, ignored) -> {
            err.println("rafthttp-cluster: " + error.getMessage());
            return CommandLine.ExitCode.USAGE;
        });
        commandLine.setExecutionExceptionHandler((error, command, arguments) -> {
            if (!(error instanceof TestFailure)) {
                throw error;
            }
            err.println("rafthttp-cluster: " + error.getMessage());
            return CommandLine.ExitCode.SOFTWARE;
        });
        return commandLine.execute(options);
    }
}
