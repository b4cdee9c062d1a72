package dev.rafthttp.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Help;
import dev.rafthttp.testkit.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Verifies that the options reference page matches the command help. */
class OptionsPageTest {
    private static final Path PAGE = Checkout.resolve("docs/reference/options.md");
    private static final String UPDATE = "mvn verify -Dtest=OptionsPageTest -Ddocs.update";
    private static final String MARKER = "[//]: # (generated from here on: " + UPDATE + ")\n";

    /** Options that are documented in the page's introduction instead of the tables. */
    private static final Set<String> COMMON =
            Set.of("--help", "--version", "--config-file", "--log-level", "--log-format");

    private final StringBuilder text = new StringBuilder();

    /** Maps each table row to the first command that lists it, so that shared options appear only once. */
    private final Map<String, String> commandByRow = new HashMap<>();

    @Test
    void shouldMatchCommandHelp() throws IOException {
        CommandLine root = Commands.tree(Main.commands(System.out, System.err, new CountDownLatch(0)), List.of());
        root.getSubcommands().values().forEach(command -> addCommand(command.getCommandSpec()));
        String page = Files.readString(PAGE);
        String expected = page.substring(0, page.indexOf(MARKER)) + MARKER + text;
        if (System.getProperty("docs.update") != null) {
            Files.writeString(PAGE, expected);
        }

        assertThat(Files.readString(PAGE))
                .as("if the help has changed, run `%s`", UPDATE)
                .isEqualTo(expected);
    }

    private void addCommand(CommandSpec command) {
        String name = command.name();
        text.append("\n## " + name + "\n\n" + markdown(command.usageMessage().description()) + "\n");
        Map<String, List<String>> shared = new LinkedHashMap<>();
        Help.sections(command).forEach((heading, arguments) -> addTable(name, heading, arguments, shared));
        shared.forEach((first, names) ->
                text.append("\nAs for [" + first + "](#" + first + "): " + String.join(", ", names) + ".\n"));
        Map<String, String> statuses = command.usageMessage().exitCodeList();
        if (!statuses.isEmpty()) {
            text.append(statuses.entrySet().stream()
                    .map(status -> "**" + status.getKey() + "** " + markdown(status.getValue()))
                    .collect(Collectors.joining("; ", "\nExit status: ", ".\n")));
        }
    }

    private void addTable(
            String command, String heading, List<? extends ArgSpec> arguments, Map<String, List<String>> shared) {
        StringBuilder rows = new StringBuilder();
        for (ArgSpec argument : arguments) {
            String name = argument instanceof OptionSpec option ? option.longestName() : argument.paramLabel();
            if (COMMON.contains(name)) {
                continue;
            }
            String row = "| `" + Help.synopsis(argument) + "` | " + markdown(Help.description(argument)) + " |\n";
            String first = commandByRow.putIfAbsent(row, command);
            if (first == null) {
                rows.append(row);
            } else {
                shared.computeIfAbsent(first, each -> new ArrayList<>()).add("`" + name + "`");
            }
        }
        if (!rows.isEmpty()) {
            text.append("\n| " + heading + " | Description |\n|---|---|\n").append(rows);
        }
    }

    /** Converts help text to Markdown, formatting options and URLs as code. */
    private static String markdown(String... lines) {
        return String.join(" ", lines)
                .replace("|", "\\|")
                .replace("<", "&lt;")
                .replaceAll("(?<![\\w-])--[a-z][a-z-]*|https?(\\(s\\))?://[\\w.:/]*\\w", "`$0`");
    }
}
