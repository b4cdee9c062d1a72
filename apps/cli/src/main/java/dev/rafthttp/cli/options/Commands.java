package dev.rafthttp.cli.options;

import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.admin.config.Terminal;
import dev.rafthttp.admin.config.Version;
import dev.rafthttp.internal.net.PeerUrls;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * Runs {@code rafthttp COMMAND}. Every command has {@code --help}, {@code --version} and {@code --config-file}, takes
 * its options also from the environment, and reports a failure on one line.
 */
public final class Commands {
    private static final Logger LOG = LoggerFactory.getLogger(Commands.class);

    // The exit statuses that several commands share.
    public static final String EXIT_0 = "0:Clean shutdown";
    public static final String EXIT_1 = "1:Cannot run, for example because a port is in use";
    public static final String EXIT_2 = "2:Invalid option";
    public static final String EXIT_3 = "3:Fatal error, such as running out of memory";

    private Commands() {}

    /**
     * Runs a command line, and returns its exit status when the command has ended.
     *
     * @param commands objects with the annotation {@code Command}
     */
    public static int run(
            String[] args, Map<String, String> environment, PrintStream out, PrintStream err, List<?> commands) {
        List<String> words = withoutAliases(List.of(args));
        CommandLine root = tree(commands, words);
        CommandLine command = named(root, words);
        String prefix = command.getCommandSpec().qualifiedName() + ": ";
        try {
            return execute(root, words, environment, out, warning -> err.println(prefix + "warning: " + warning));
        } catch (UnmatchedArgumentException e) {
            err.println(prefix + Terminal.oneLine(PeerUrls.redact(String.valueOf(e.getMessage()))));
            e.printSuggestions(new PrintWriter(err, true, StandardCharsets.UTF_8));
            err.println("Run '" + command.getCommandSpec().qualifiedName() + " --help' for usage.");
            return CommandLine.ExitCode.USAGE;
        } catch (ParameterException e) {
            err.println(prefix + Terminal.oneLine(explain(e)));
            return CommandLine.ExitCode.USAGE;
        } catch (OptionException e) {
            err.println(prefix + Terminal.oneLine(String.valueOf(e.getMessage())));
            return CommandLine.ExitCode.USAGE;
        } catch (CannotRunException e) {
            err.println(prefix + Terminal.oneLine(String.valueOf(e.getMessage())));
            return CommandLine.ExitCode.SOFTWARE;
        } catch (Exception e) {
            err.println(prefix + Terminal.oneLine(causes(e)));
            return CommandLine.ExitCode.SOFTWARE;
        }
    }

    private static int execute(
            CommandLine root,
            List<String> words,
            Map<String, String> environment,
            PrintStream out,
            Consumer<String> warnings)
            throws Exception {
        CommandLine command = named(root, words);
        CommandSpec spec = command.getCommandSpec();
        // An invalid environment or file must not hide the help.
        boolean onlyPrints = words.stream().anyMatch(word -> word.matches("-h|--help|--version"));
        Settings settings = onlyPrints ? Settings.of(List.of(), Map.of()) : Settings.of(words, environment);
        root.setDefaultValueProvider(settings).parseArgs(words.toArray(String[]::new));
        if (command.isVersionHelpRequested()) {
            out.println("rafthttp " + Version.text());
            return CommandLine.ExitCode.OK;
        }
        if (command.isUsageHelpRequested()) {
            out.print(Help.of(spec));
            return CommandLine.ExitCode.OK;
        }
        if (!(spec.userObject() instanceof Callable<?> callable)) {
            throw OptionException.missing(
                    "COMMAND", "one of " + String.join(", ", spec.subcommands().keySet()));
        }
        settings.check(spec, warnings);
        try {
            return (Integer) callable.call();
        } catch (Exception e) {
            LOG.debug("the command failed", e);
            throw e;
        } finally {
            Logs.close();
        }
    }

    /** Turns {@code help COMMAND} into {@code COMMAND --help}, and {@code version} into {@code --version}. */
    private static List<String> withoutAliases(List<String> words) {
        if (words.isEmpty() || words.get(0).equals("help")) {
            return Stream.concat(
                            words.stream().filter(word -> !word.matches("help|version|-h|--help")), Stream.of("--help"))
                    .toList();
        }
        return words.get(0).equals("version") ? List.of("--version") : words;
    }

    /** The command with which the words begin, or else the root. */
    private static CommandLine named(CommandLine root, List<String> words) {
        return root.getSubcommands().getOrDefault(words.get(0), root);
    }

    /**
     * Builds the parser.
     *
     * @param words if they name a command, only that one is included, because reading the others would delay its start
     */
    public static CommandLine tree(List<?> commands, List<String> words) {
        CommandSpec spec = CommandSpec.create().name("rafthttp");
        spec.usageMessage().description("Carry Raft messages over HTTP in etcd's wire format.");
        CommandLine root = withHelp(new CommandLine(spec));
        List<?> named = commands.stream()
                .filter(each -> words.indexOf(nameOf(each)) == 0)
                .toList();
        for (Object each : named.isEmpty() ? commands : named) {
            CommandLine command = new CommandLine(each);
            command.getCommandSpec()
                    .addOption(OptionSpec.builder(ConfigFile.OPTION)
                            .type(String.class)
                            .paramLabel("FILE")
                            .description("Path to a YAML file whose keys are options without their dashes.")
                            .build());
            root.addSubcommand(withHelp(command));
        }
        // These apply only to the subcommands that exist already.
        Converters.register(root.setInterpolateVariables(false).setExpandAtFiles(false));
        return root;
    }

    private static CommandLine withHelp(CommandLine line) {
        line.getCommandSpec()
                .addOption(OptionSpec.builder("--version")
                        .versionHelp(true)
                        .description("Print the version and exit.")
                        .build())
                .addOption(OptionSpec.builder("-h", "--help")
                        .usageHelp(true)
                        .description("Print this help and exit.")
                        .build());
        return line;
    }

    private static String nameOf(Object command) {
        return command.getClass().getAnnotation(CommandLine.Command.class).name();
    }

    /** Reports the failure of a converter in the same form as every other invalid value. */
    private static String explain(ParameterException failure) {
        ArgSpec argument = failure.getArgSpec();
        if (argument == null
                || failure.getValue() == null
                || !(failure.getCause() instanceof IllegalArgumentException cause)) {
            return PeerUrls.redact(String.valueOf(failure.getMessage()));
        }
        String name = argument instanceof OptionSpec option ? option.longestName() : argument.paramLabel();
        return String.valueOf(OptionException.because(name, failure.getValue(), cause.getMessage())
                .getMessage());
    }

    /** An unexpected failure with its causes. The debug log has the stack trace. */
    private static String causes(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .map(each -> Objects.requireNonNullElseGet(each.getMessage(), () -> origin(each)))
                .distinct()
                .collect(Collectors.joining(": "));
    }

    /** Replaces a missing message, because a class name alone is of no use in a bug report. */
    private static String origin(Throwable failure) {
        StackTraceElement[] stack = failure.getStackTrace();
        return "unexpected " + failure.getClass().getSimpleName() + (stack.length == 0 ? "" : " at " + stack[0]);
    }
}
