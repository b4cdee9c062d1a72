package dev.rafthttp.kvstore;

import dev.rafthttp.kvstore.command.FatalException;
import dev.rafthttp.kvstore.command.StopSignal;
import dev.rafthttp.kvstore.demo.DemoCommand;
import dev.rafthttp.kvstore.node.NodeCommand;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.TypeConversionException;
import picocli.CommandLine.UnmatchedArgumentException;

/** The command-line entry point for {@code kvstore demo} and {@code kvstore node}. */
@Command(
        name = "kvstore",
        description = "A replicated key-value store built on MicroRaft and rafthttp.",
        footer = "%nOptions can also be set with environment variables: RAFTHTTP_OPTION_NAME for --option-name.",
        scope = ScopeType.INHERIT,
        showDefaultValues = true,
        usageHelpWidth = 120)
public final class Main {
    private static final long SHUTDOWN_TIMEOUT_SECONDS = 15;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            scope = ScopeType.INHERIT,
            description = "Show this help.")
    boolean help;

    private Main() {}

    public static void main(String[] args) {
        // The configuration file is not named logback.xml, because Logback would then load it in every program that has
        // this jar on its class path.
        System.getProperties().putIfAbsent("logback.configurationFile", "kvstore-logback.xml");
        StopSignal stop = new StopSignal();
        CompletableFuture<Integer> status = new CompletableFuture<>();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> shutDown(stop, status), "shutdown"));
        status.complete(run(args, System.getenv(), System.out, System.err, stop));
        System.exit(status.join());
    }

    /** Stops the command and exits with its status. By default, the JVM would exit with 128 plus the signal number. */
    private static void shutDown(StopSignal stop, CompletableFuture<Integer> status) {
        stop.raise();
        status.completeOnTimeout(ExitCode.SOFTWARE, SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        Runtime.getRuntime().halt(status.join());
    }

    /** Runs a command to completion and returns its exit status. */
    static int run(String[] args, Map<String, String> environment, PrintStream out, PrintStream err, StopSignal stop) {
        return new CommandLine(new Main())
                // A wrapper script sets its own name, so that help and errors show the command that the user typed.
                .setCommandName(environment.getOrDefault("KVSTORE_COMMAND_NAME", "kvstore"))
                .addSubcommand(new DemoCommand(out, stop))
                .addSubcommand(new NodeCommand(stop))
                .registerConverter(Path.class, Main::path)
                .setOut(new PrintWriter(out, true, Charset.defaultCharset()))
                .setErr(new PrintWriter(err, true, Charset.defaultCharset()))
                .setDefaultValueProvider(
                        argument -> argument instanceof OptionSpec option ? environment.get(variable(option)) : null)
                .setParameterExceptionHandler((invalid, ignored) -> {
                    String command = invalid.getCommandLine().getCommandSpec().qualifiedName();
                    err.println(command + ": " + describe(invalid) + " (see " + command + " --help)");
                    return ExitCode.USAGE;
                })
                .setExecutionExceptionHandler((failure, command, ignored) -> {
                    if (!(failure instanceof FatalException fatal)) {
                        throw failure;
                    }
                    err.println(command.getCommandSpec().qualifiedName() + ": " + fatal.getMessage());
                    return fatal.exitStatus();
                })
                .execute(args);
    }

    /** Java resolves an empty path to the working directory, where a container would lose its log. */
    private static Path path(String text) {
        if (text.isEmpty()) {
            throw new TypeConversionException("the path is empty; specify one, or omit the option");
        }
        return Path.of(text);
    }

    private static String describe(ParameterException invalid) {
        if (invalid instanceof UnmatchedArgumentException e && !e.isUnknownOption()) {
            String kind = e.getCommandLine().getParent() == null ? "unknown command" : "unexpected argument";
            return kind + " \"" + e.getUnmatched().get(0) + "\"";
        }
        return String.valueOf(invalid.getMessage());
    }

    private static String variable(OptionSpec option) {
        return "RAFTHTTP_" + option.longestName().substring(2).replace('-', '_').toUpperCase(Locale.ROOT);
    }
}
