package dev.rafthttp.cli.options;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Formats command help. Replaces picocli's default layout, which breaks URLs across lines. */
public final class Help {
    private static final int WIDTH = 100;

    private static final String SOURCES = "Each option can also be set in the configuration file or with an"
            + " environment variable (for example, RAFTHTTP_CONFIG_FILE for --config-file)."
            + " The command line overrides the"
            + " environment, which overrides the file.";

    private Help() {}

    /** Returns the help for a subcommand, or the command list for the root command. */
    static String of(CommandSpec command) {
        StringBuilder text =
                new StringBuilder(wrap(String.join(" ", command.usageMessage().description()), 0));
        text.append("\nUsage: ").append(command.qualifiedName());
        if (!command.subcommands().isEmpty()) {
            text.append(" COMMAND [OPTION]...\n\nCommands:\n");
            command.subcommands().forEach((name, each) -> text.append("  %-12s %s\n".formatted(name, summary(each))));
            return text + "\nRun '" + command.qualifiedName() + " COMMAND --help' for examples and options.\n";
        }
        text.append(" [OPTION]...");
        command.positionalParameters().forEach(argument -> text.append(' ').append(synopsis(argument)));
        Examples examples = command.userObject().getClass().getAnnotation(Examples.class);
        text.append(
                examples == null ? "\n" : "\n\nExamples:\n" + examples.value().indent(2));
        sections(command).forEach((heading, arguments) -> {
            text.append('\n').append(heading).append(":\n");
            arguments.forEach(each -> text.append("  " + synopsis(each) + "\n" + wrap(description(each), 6)));
        });
        text.append("\nExit status:\n");
        command.usageMessage().exitCodeList().forEach((code, meaning) -> text.append(wrap(code + " " + meaning, 2)));
        return text + "\n" + wrap(SOURCES, 0);
    }

    /** Groups a command's arguments and options by heading. Those without a {@link Section} are listed first. */
    public static Map<String, List<ArgSpec>> sections(CommandSpec command) {
        List<ArgSpec> rest = new ArrayList<>(command.positionalParameters());
        rest.addAll(command.options());
        Map<String, List<ArgSpec>> sections = new LinkedHashMap<>();
        sections.put("Options", rest);
        addSections(command, sections, rest);
        return sections;
    }

    private static void addSections(CommandSpec parent, Map<String, List<ArgSpec>> sections, List<ArgSpec> rest) {
        for (CommandSpec mixin : parent.mixins().values()) {
            Section section = mixin.userObject().getClass().getAnnotation(Section.class);
            if (section == null) {
                addSections(mixin, sections, rest);
            } else {
                sections.computeIfAbsent(section.value(), any -> new ArrayList<>())
                        .addAll(mixin.options());
                rest.removeAll(mixin.options());
            }
        }
    }

    /** Returns the usage syntax of an argument or option, such as {@code --name NAME}. */
    public static String synopsis(ArgSpec argument) {
        if (argument instanceof OptionSpec option) {
            return option.longestName() + (option.typeInfo().isBoolean() ? "" : " " + option.paramLabel());
        }
        String label = argument.paramLabel();
        return (argument.arity().min() == 0 ? "[" + label + "]" : label) + (argument.isMultiValue() ? "..." : "");
    }

    /** Returns the description, followed by the default value if one is declared. */
    public static String description(ArgSpec argument) {
        String defaultValue = argument.defaultValue();
        return String.join(" ", argument.description())
                + (defaultValue == null ? "" : " Default: " + defaultValue + ".");
    }

    /** Returns the first sentence of a command's description. */
    private static String summary(CommandLine command) {
        return String.join(" ", command.getCommandSpec().usageMessage().description())
                .replaceFirst("\\. .*", ".");
    }

    /** Wraps and indents a paragraph, breaking lines only at spaces. */
    private static String wrap(String paragraph, int indent) {
        return paragraph
                .replaceAll("(.{1,%d}|\\S+)(?: |$)".formatted(WIDTH - indent), "$1\n")
                .indent(indent);
    }
}
