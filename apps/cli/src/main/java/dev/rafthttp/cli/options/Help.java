package dev.rafthttp.cli.options;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** The two helps of a command: {@code --help} has what everybody needs, and {@code --help-all} everything. */
final class Help {
    static final String ALL = "--help-all";

    /** Wide enough for most URLs. */
    private static final int WIDTH = 100;

    private static final String SETTINGS =
            "Each option is also an environment variable (of --config-file: RAFTHTTP_CONFIG_FILE) and a key of the file that"
                    + " --config-file names (config-file). The command line wins over the environment, and the environment"
                    + " over the file. An empty variable counts as not set.";

    /** What nearly all commands have, and nobody needs at first. */
    private static final Set<String> COMMON =
            Set.of(LogOptions.FORMAT, LogOptions.LEVEL, ConfigFile.OPTION, "--version", ALL);

    private Help() {}

    /** Gives a command the options that ask for help, and the layout of its help. */
    static void addTo(CommandSpec command) {
        command.addOption(OptionSpec.builder("-h", "--help", ALL)
                .usageHelp(true)
                .description("print the most needed options or all, and nothing else")
                .build());
        command.usageMessage()
                .width(WIDTH)
                .abbreviateSynopsis(true)
                .footerHeading("%n")
                .footer(SETTINGS)
                .exitCodeListHeading("%nExit status:%n")
                .parameterListHeading("%nArguments:%n")
                .optionListHeading("%nOptions:%n")
                .commandListHeading("%nCommands:%n")
                .sortOptions(false);
    }

    /** The help of a command or of a group. */
    static String of(CommandLine command, boolean isAll) {
        CommandSpec spec = command.getCommandSpec();
        CommandLine.Help help =
                new CommandLine.Help(spec, CommandLine.Help.defaultColorScheme(CommandLine.Help.Ansi.OFF));
        String examples = examples(spec);
        String top = help.description()
                + (examples.isEmpty() ? "" : "\nExamples:\n" + examples.indent(2))
                + "\nUsage: " + help.synopsis("Usage: ".length());
        if (!spec.subcommands().isEmpty()) {
            return top + help.commandListHeading() + help.commandList() + "\n" + spec.qualifiedName()
                    + " COMMAND --help explains one of them.\n";
        }
        top += help.parameterListHeading() + help.parameterList();
        if (isAll) {
            return top
                    + help.optionListHeading()
                    + help.optionList()
                    + help.exitCodeListHeading()
                    + help.exitCodeList()
                    + help.footerHeading()
                    + help.footer();
        }
        List<OptionSpec> needed = needed(spec, examples);
        CommandLine.Help.Layout layout = help.createDefaultLayout(needed, List.of(), help.colorScheme());
        layout.addOptions(needed, help.parameterLabelRenderer());
        return top + (needed.isEmpty() ? "" : help.optionListHeading() + layout) + "\n" + spec.qualifiedName() + " "
                + ALL + " lists all " + spec.options().size() + " options, and the exit statuses.\n";
    }

    /** Those of a group are those of its commands. */
    private static String examples(CommandSpec command) {
        Examples own = command.userObject() == null
                ? null
                : command.userObject().getClass().getAnnotation(Examples.class);
        return own != null
                ? own.value()
                : command.subcommands().values().stream()
                        .map(each -> examples(each.getCommandSpec()))
                        .collect(Collectors.joining());
    }

    private static List<OptionSpec> needed(CommandSpec command, String examples) {
        if (command.argGroups().isEmpty()) {
            return command.options().stream()
                    .filter(option -> !COMMON.contains(option.longestName()))
                    .toList();
        }
        return Stream.of(examples.split("\\s+"))
                .distinct()
                .filter(command.optionsMap()::containsKey)
                .map(command.optionsMap()::get)
                .toList();
    }
}
