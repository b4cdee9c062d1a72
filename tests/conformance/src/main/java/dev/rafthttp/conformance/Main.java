package dev.rafthttp.conformance;

import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/** Runs {@code rafthttp-conformance}. */
public final class Main {
    private Main() {}

    /**
     * Runs a command line and ends the process.
     *
     * @param args the options, and the command that starts the implementation
     */
    public static void main(String[] args) {
        System.exit(run(args, System.out, System.err));
    }

    /** Runs a command line to its end; returns the exit status. */
    static int run(String[] args, PrintStream out, PrintStream err) {
        CommandLine commandLine = new CommandLine(new ConformanceCommand(out))
                .addSubcommand(new DocumentCommand())
                .setOut(new PrintWriter(out, true, StandardCharsets.UTF_8))
                .setParameterExceptionHandler((wrong, ignored) -> {
                    err.println("rafthttp-conformance: " + wrong.getMessage());
                    return CommandLine.ExitCode.USAGE;
                })
                .setExecutionExceptionHandler((failure, ignored, parsed) -> {
                    err.println("rafthttp-conformance: " + failure.getMessage());
                    return CommandLine.ExitCode.SOFTWARE;
                });
        commandLine
                .getCommandSpec()
                .addOption(OptionSpec.builder("-h", "--help")
                        .usageHelp(true)
                        .description("print this")
                        .build());
        return commandLine.execute(args);
    }
}
