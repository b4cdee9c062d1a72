package dev.rafthttp.cli.options;

import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.admin.config.ValidationException;
import dev.rafthttp.admin.config.Version;
import dev.rafthttp.internal.util.LogText;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * Runs {@code rafthttp COMMAND}, in the same way for every command: each option may also be set by an environment
 * variable or in a file, each command has {@code --config-file}, {@code --version} and {@link Help}, and all validation
 * errors are reported together.
 */
public final class Commands {
    private static final Logger LOG = LoggerFactory.getLogger(Commands.class);

    /** The exit codes that several commands share, and what they mean. */
    public static final String EXIT_0 = "0:it was told to stop";

    public static final String EXIT_1 = "1:it cannot run, for example because a port is in use";
    public static final String EXIT_2 = "2:an option is wrong";
    public static final String EXIT_3 = "3:after an error, such as a lack of memory, its state is not certain";

    private Commands() {}

    /**
     * Runs a command line and returns when the command has ended.
     *
     * @param commands makes the commands. They add what is wrong to the given errors, and then throw them.
     * @return the exit status
     */
    public static int run(
            String[] args,
            Map<String, String> environment,
            PrintStream out,
            PrintStream err,
            Function<ValidationErrors, List<?>> commands) {
        ValidationErrors errors = new ValidationErrors();
        try {
            return commandLine(args, environment, out, err, errors, commands.apply(errors))
                    .execute(args);
        } finally {
            Logs.flush();
        }
    }

    /**
     * Prepares a command line.
     *
     * @param args may name the configuration file
     * @param errors gets what is wrong with the file, and with the options of a command before it runs
     */
    public static CommandLine commandLine(
            String[] args,
            Map<String, String> environment,
            PrintStream out,
            PrintStream err,
            ValidationErrors errors,
            List<?> commands) {
        ConfigFile file = ConfigFile.ofCommandLine(args, environment, errors);
        Settings settings = new Settings(environment, file);
        // This must come after the commands are added: a command does not inherit what was set before.
        return tree(commands, List.of(args))
                .setDefaultValueProvider(settings)
                .setInterpolateVariables(false)
                .setExpandAtFiles(false)
                .setUnmatchedArgumentsAllowed(true)
                .setOut(new PrintWriter(out, true, StandardCharsets.UTF_8))
                .setErr(new PrintWriter(err, true, StandardCharsets.UTF_8))
                .setParameterExceptionHandler((wrong, ignored) -> {
                    err.println(name(wrong.getCommandLine().getCommandSpec()) + ": " + wrong.getMessage());
                    return CommandLine.ExitCode.USAGE;
                })
                .setExecutionExceptionHandler((failure, command, ignored) -> {
                    LOG.debug("the command failed", failure);
                    Logs.flush();
                    if (failure instanceof ValidationException wrong) {
                        wrong.errors().forEach(line -> err.println(name(command.getCommandSpec()) + ": " + line));
                        return CommandLine.ExitCode.USAGE;
                    }
                    if (failure instanceof CannotRunException cannot) {
                        err.println(name(command.getCommandSpec()) + ": " + cannot.getMessage());
                        return cannot.exitStatus();
                    }
                    err.println(name(command.getCommandSpec()) + ": " + reasons(failure));
                    return CommandLine.ExitCode.SOFTWARE;
                })
                .setExecutionStrategy(parsed -> {
                    CommandLine chosen = last(parsed).commandSpec().commandLine();
                    CommandSpec command = chosen.getCommandSpec();
                    if (!command.subcommands().isEmpty()) {
                        return helpWithGroup(chosen, out, err);
                    }
                    if (chosen.isUsageHelpRequested()) {
                        out.print(Help.of(chosen, parsed.originalArgs().contains(Help.ALL)));
                        return CommandLine.ExitCode.OK;
                    }
                    if (chosen.isVersionHelpRequested()) {
                        out.println("rafthttp " + Version.text());
                        return CommandLine.ExitCode.OK;
                    }
                    refuseRepeatedOptions(last(parsed));
                    check(command, file, errors);
                    settings.warnings(command).forEach(line -> err.println(name(command) + ": warning: " + line));
                    return new CommandLine.RunLast().execute(parsed);
                });
    }

    /** A failure that nobody has foreseen, with its causes on one line. The log has its stack trace at the level debug. */
    private static String reasons(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .map(each -> each.getMessage() == null
                        ? each.getClass().getSimpleName()
                        : LogText.oneLine(each.getMessage()))
                .distinct()
                .collect(Collectors.joining(": "));
    }

    /** The command that the arguments name, or else all. To read the options of the others would delay each start. */
    static CommandLine tree(List<?> commands, List<String> args) {
        CommandLine root = new CommandLine(CommandSpec.create().name("rafthttp"));
        add(root, commands, args);
        return root;
    }

    private static void add(CommandLine parent, List<?> commands, List<String> args) {
        List<?> named = commands.stream()
                .filter(command -> !args.isEmpty() && nameOf(command).equals(args.get(0)))
                .toList();
        for (Object command : named.isEmpty() ? commands : named) {
            CommandLine line;
            if (command instanceof CommandGroup group) {
                line = new CommandLine(CommandSpec.create().name(group.name()));
                line.getCommandSpec().usageMessage().description(group.description());
                add(line, group.commands(), named.isEmpty() ? List.of() : args.subList(1, args.size()));
            } else {
                line = new CommandLine(command);
                addCommonOptions(line.getCommandSpec());
            }
            Help.addTo(line.getCommandSpec());
            parent.addSubcommand(line);
        }
    }

    private static String nameOf(Object command) {
        return command instanceof CommandGroup group
                ? group.name()
                : command.getClass().getAnnotation(CommandLine.Command.class).name();
    }

    private static void addCommonOptions(CommandSpec command) {
        command.addOption(OptionSpec.builder(ConfigFile.OPTION)
                        .type(String.class)
                        .paramLabel("FILE")
                        .description("a YAML file with options as keys, without their dashes")
                        .build())
                .addOption(OptionSpec.builder("--version")
                        .versionHelp(true)
                        .description("print the version, and nothing else")
                        .build());
    }

    /** Handles a command line that names a group, but none of its commands. */
    private static int helpWithGroup(CommandLine group, PrintStream out, PrintStream err) {
        Set<String> known = group.getSubcommands().keySet();
        if (!group.getUnmatchedArguments().isEmpty()) {
            String given = LogText.oneLine(group.getUnmatchedArguments().get(0));
            err.println(name(group.getCommandSpec()) + ": there is no command '" + given + "': expected one of "
                    + String.join(", ", known) + Spelling.suggestion(given, "", known));
            return CommandLine.ExitCode.USAGE;
        }
        (group.isUsageHelpRequested() ? out : err).print(Help.of(group, false));
        return group.isUsageHelpRequested() ? CommandLine.ExitCode.OK : CommandLine.ExitCode.USAGE;
    }

    /** Adds to the errors whatever the command line and the file contain that is not an option of the command. */
    private static void check(CommandSpec command, ConfigFile file, ValidationErrors errors) {
        boolean mayBeValue = false;
        for (String given : command.commandLine().getUnmatchedArguments()) {
            boolean isOption = given.startsWith("-");
            // The value of an unknown option is no second error.
            if (isOption || !mayBeValue) {
                String name = isOption ? given.split("=", 2)[0] : given;
                errors.unknown(
                        name,
                        "one of the options that " + Help.ALL + " lists"
                                + Spelling.suggestion(
                                        name,
                                        "--",
                                        command.optionsMap().keySet().stream()
                                                .filter(known -> known.startsWith("--"))
                                                .toList()));
            }
            mayBeValue = isOption && !given.contains("=");
        }
        file.check(command.options().stream().map(Settings::key).collect(Collectors.toSet()), errors);
    }

    /** For an option in a group, picocli would begin the group anew, and silently lose its other options. */
    private static void refuseRepeatedOptions(ParseResult parsed) {
        Set<String> seen = new HashSet<>();
        for (OptionSpec option : parsed.matchedOptions()) {
            if (!option.isMultiValue() && !seen.add(option.longestName())) {
                throw new CommandLine.ParameterException(
                        parsed.commandSpec().commandLine(),
                        "option '" + option.longestName() + "' should be specified only once");
            }
        }
    }

    private static ParseResult last(ParseResult parsed) {
        return parsed.hasSubcommand() ? last(parsed.subcommand()) : parsed;
    }

    private static String name(CommandSpec command) {
        return command.qualifiedName();
    }
}
