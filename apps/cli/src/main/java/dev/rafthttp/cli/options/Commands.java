package dev.rafthttp.cli.options;

import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.admin.config.Terminal;
import dev.rafthttp.admin.config.Version;
import dev.rafthttp.internal.net.PeerUrls;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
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
 * Parses the command line and runs the selected command. Adds {@code --help}, {@code --version}, {@code --config-file}
 * and environment variable support to every command, and prints failures as a single line.
 */
public final class Commands {
    private static final Logger LOG = LoggerFactory.getLogger(Commands.class);

    // Exit status descriptions shared by several commands.
    public static final String EXIT_0 = "0:Clean shutdown";
    public static final String EXIT_1 = "1:Runtime error, such as a port already in use";
    public static final String EXIT_2 = "2:Invalid option";
    public static final String EXIT_3 = "3:Fatal error, such as running out of memory";

    /** The environment variable in which a checkout's launcher lists its own commands, separated by commas. */
    static final String LAUNCHER_COMMANDS = "RAFTHTTP_LAUNCHER_COMMANDS";

    /** Enough for the errors of all TLS files. Only an error that quotes a huge value is longer. */
    private static final int MAX_ERROR_CHARACTERS = 2000;

    private Commands() {}

    /**
     * Runs a command to completion and returns its exit status.
     *
     * @param commands the available commands, each annotated with {@code @Command}
     */
    public static int run(
            String[] args, Map<String, String> environment, PrintStream out, PrintStream err, List<?> commands) {
        List<String> words = expandAliases(List.of(args));
        CommandLine root = tree(commands, words);
        CommandLine command = selectedCommand(root, words);
        String prefix = command.getCommandSpec().qualifiedName() + ": ";
        try {
            return execute(
                    root, commands, words, environment, out, warning -> err.println(prefix + "warning: " + warning));
        } catch (UnmatchedArgumentException e) {
            err.println(prefix + line(PeerUrls.redact(describeUnmatched(e))));
            List<String> similar = similarNames(e, environment);
            if (!similar.isEmpty()) {
                err.println("Did you mean: " + String.join(" or ", similar) + "?");
            }
            err.println("Run '" + command.getCommandSpec().qualifiedName() + " --help' for usage.");
            return CommandLine.ExitCode.USAGE;
        } catch (ParameterException e) {
            err.println(prefix + line(describe(e)));
            return CommandLine.ExitCode.USAGE;
        } catch (OptionException e) {
            err.println(prefix + line(String.valueOf(e.getMessage())));
            return CommandLine.ExitCode.USAGE;
        } catch (CannotRunException e) {
            err.println(prefix + line(String.valueOf(e.getMessage())));
            return CommandLine.ExitCode.SOFTWARE;
        } catch (Exception e) {
            err.println(prefix + "command failed: " + line(causes(e)));
            return CommandLine.ExitCode.SOFTWARE;
        }
    }

    private static String line(String error) {
        return Terminal.abridged(Terminal.oneLine(error), MAX_ERROR_CHARACTERS);
    }

    private static int execute(
            CommandLine root,
            List<?> commands,
            List<String> words,
            Map<String, String> environment,
            PrintStream out,
            Consumer<String> warnings)
            throws Exception {
        CommandLine command = selectedCommand(root, words);
        CommandSpec spec = command.getCommandSpec();
        // Help must work even if the environment or the config file is invalid.
        boolean helpOrVersion = words.stream().anyMatch(word -> word.matches("-h|--help|--version"));
        Settings settings = helpOrVersion ? Settings.of(List.of(), Map.of()) : Settings.of(words, environment);
        root.setDefaultValueProvider(settings).parseArgs(words.toArray(String[]::new));
        if (!root.getUnmatchedArguments().isEmpty()) {
            // picocli ignores an unknown command if help is requested.
            throw new UnmatchedArgumentException(root, root.getUnmatchedArguments());
        }
        if (command.isVersionHelpRequested()) {
            out.println(Version.current());
            return CommandLine.ExitCode.OK;
        }
        if (command.isUsageHelpRequested()) {
            out.print(Help.of(spec));
            return CommandLine.ExitCode.OK;
        }
        if (!(spec.userObject() instanceof Callable<?> callable)) {
            throw OptionException.missing(
                    "COMMAND",
                    "specify one of " + String.join(", ", spec.subcommands().keySet()));
        }
        settings.check(spec, () -> tree(commands, List.of()).getSubcommands().values(), warnings);
        try {
            return (Integer) callable.call();
        } catch (Exception e) {
            LOG.debug("command failed", e);
            throw e;
        } finally {
            Logs.close();
        }
    }

    /** Turns {@code help COMMAND} into {@code COMMAND --help}, and {@code version} into {@code --version}. */
    private static List<String> expandAliases(List<String> words) {
        if (words.isEmpty() || words.get(0).equals("help")) {
            return Stream.concat(
                            words.stream().filter(word -> !word.matches("help|version|-h|--help")), Stream.of("--help"))
                    .toList();
        }
        return words.get(0).equals("version") ? List.of("--version") : words;
    }

    /** Returns the subcommand named by the first argument, or the root command if there is none. */
    private static CommandLine selectedCommand(CommandLine root, List<String> words) {
        return root.getSubcommands().getOrDefault(words.get(0), root);
    }

    /**
     * Builds the parser.
     *
     * @param words the command-line arguments. If they name a command, the other commands are omitted to speed up
     *     startup
     */
    public static CommandLine tree(List<?> commands, List<String> words) {
        CommandSpec spec = CommandSpec.create().name("rafthttp");
        spec.usageMessage().description("Raft transport over HTTP, compatible with etcd's wire format.");
        CommandLine root = withHelp(new CommandLine(spec));
        List<?> selected = commands.stream()
                .filter(each -> words.indexOf(nameOf(each)) == 0)
                .toList();
        for (Object each : selected.isEmpty() ? commands : selected) {
            CommandLine command = new CommandLine(each);
            command.getCommandSpec()
                    .addOption(OptionSpec.builder(ConfigFile.OPTION)
                            .type(String.class)
                            .paramLabel("FILE")
                            .description(
                                    "Path to a YAML config file. Keys are option names without the leading dashes.")
                            .build());
            root.addSubcommand(withHelp(command));
        }
        // picocli applies these settings only to subcommands that have already been added.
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

    private static String describeUnmatched(UnmatchedArgumentException failure) {
        if (failure.isUnknownOption() || failure.getUnmatched().isEmpty()) {
            return String.valueOf(failure.getMessage());
        }
        String kind = failure.getCommandLine().getParent() == null ? "unknown command" : "unexpected argument";
        return kind + " \"" + failure.getUnmatched().get(0) + "\"";
    }

    /** Replaces picocli's suggestions, which include any name that shares two letters with the argument. */
    private static List<String> similarNames(UnmatchedArgumentException failure, Map<String, String> environment) {
        CommandSpec spec = failure.getCommandLine().getCommandSpec();
        String typed = failure.getUnmatched().stream().findFirst().orElse("").replaceAll("^-+|=.*", "");
        boolean isOption = failure.isUnknownOption();
        List<String> names = new ArrayList<>((isOption ? spec.optionsMap() : spec.subcommands()).keySet());
        if (!isOption && spec.parent() == null) {
            names.addAll(List.of(environment.getOrDefault(LAUNCHER_COMMANDS, "").split(",", -1)));
        }
        return names.stream()
                .filter(name -> typed.length() > 1 && isSimilar(typed, name.replaceFirst("^-+", "")))
                .map(name -> isOption ? name : "rafthttp " + name)
                .toList();
    }

    /** Matches a prefix, whole words, or a name with one letter added, omitted, replaced or moved. */
    private static boolean isSimilar(String typed, String name) {
        return name.startsWith(typed)
                || (name + "-").contains("-" + typed + "-")
                || (typed.length() <= name.length() + 1
                        && !Collections.disjoint(withoutAtMostOneLetter(typed), withoutAtMostOneLetter(name)));
    }

    private static List<String> withoutAtMostOneLetter(String word) {
        return IntStream.rangeClosed(0, word.length())
                .mapToObj(i -> new StringBuilder(word).delete(i, i + 1).toString())
                .toList();
    }

    /** Formats a parse error. Converter failures use the same format as {@link OptionException}. */
    private static String describe(ParameterException failure) {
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

    /** Joins the messages of a failure and its causes. The stack trace is logged at debug level. */
    private static String causes(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .map(each -> Objects.requireNonNullElseGet(each.getMessage(), () -> origin(each)))
                .distinct()
                .collect(Collectors.joining(": "));
    }

    /** Returns an exception's type and the location where it was thrown. Used for exceptions that have no message. */
    private static String origin(Throwable failure) {
        StackTraceElement[] stack = failure.getStackTrace();
        return "unexpected " + failure.getClass().getSimpleName() + (stack.length == 0 ? "" : " at " + stack[0]);
    }
}
