package dev.rafthttp.system.docs;

import static org.awaitility.Awaitility.await;

import dev.rafthttp.system.Loopback;
import dev.rafthttp.system.docs.CommandBlock.Key;
import dev.rafthttp.system.docs.CommandBlock.Step;
import dev.rafthttp.testkit.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** Runs the command blocks of one document in order, in a dedicated directory and network namespace. */
final class PageRun implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    /** The shells to test. Blocks that run in only one shell use zsh, because it differs most from the others. */
    private static final List<List<String>> SHELLS = List.of(List.of("bash"), List.of("dash"), List.of("zsh", "-f"));

    /** Matches a line of variable assignments. These are carried over to later blocks. */
    private static final Pattern ASSIGNMENTS = Pattern.compile("(\\w+=\\S+ ?)+");

    private final String page;
    private final Path directory;
    private final Path scratch;
    private final Map<String, String> environment;
    private final Loopback loopback;
    private final Map<CommandBlock, Terminal> terminals = new LinkedHashMap<>();
    private final List<String> variables = new ArrayList<>();
    private int started;

    /**
     * Creates a run with its own network namespace.
     *
     * @param directory the working directory for commands
     * @param scratch the directory for generated scripts and their output
     */
    PageRun(String page, Path directory, Path scratch, Map<String, String> environment) throws IOException {
        this.page = page;
        this.directory = directory;
        this.scratch = scratch;
        this.environment = environment;
        loopback = new Loopback();
    }

    /** Runs a block and asserts that its exit status and output match the document. */
    void run(CommandBlock block) throws IOException {
        if (block.has(Key.STOP_TERMINALS)) {
            stopTerminals();
        }
        if (block.has(Key.NOT_RUN)) {
            return;
        }
        for (String fetch : block.values(Key.FETCH)) {
            Command.of("sh", "-c", fetch)
                    .in(directory)
                    .env(environment)
                    .timeout(TIMEOUT)
                    .check();
        }
        for (String before : block.values(Key.BEFORE)) {
            check(block, new Step(before, Optional.empty()), SHELLS.get(0), 0);
        }
        if (block.has(Key.TERMINAL)) {
            start(block);
        } else {
            for (List<String> shell : shellsFor(block)) {
                for (Step step : block.steps()) {
                    runStep(block, step, shell);
                }
            }
        }
    }

    private List<List<String>> shellsFor(CommandBlock block) {
        if (!block.hasShellLogic()) {
            return SHELLS.subList(0, 1);
        }
        boolean isOnce = block.has(Key.ONCE) || block.has(Key.TERMINAL);
        return isOnce ? SHELLS.subList(SHELLS.size() - 1, SHELLS.size()) : SHELLS;
    }

    private void start(CommandBlock block) throws IOException {
        String commands = String.join("\n", block.lines());
        Terminal terminal = open(commands, shellsFor(block).get(0));
        terminals.put(block, terminal);
        keepVariables(commands);
        String readyCheck = block.value(Key.TERMINAL).orElse("");
        if (!readyCheck.isEmpty()) {
            await().alias(location(block) + " is up").atMost(TIMEOUT).until(() -> {
                if (terminal.hasFailed()) {
                    throw new AssertionError(location(block) + " failed with output:\n" + terminal.output());
                }
                return statusOf(readyCheck) == 0;
            });
        }
    }

    private int statusOf(String command) throws IOException {
        try (Terminal terminal = open(command, List.of("sh"))) {
            return terminal.waitFor(TIMEOUT);
        }
    }

    private void runStep(CommandBlock block, Step step, List<String> shell) throws IOException {
        int status = Integer.parseInt(block.value(Key.EXIT_STATUS).orElse("0"));
        String output = check(block, step, shell, status);
        step.output().ifPresent(expected -> expect(output.equals(expected), block, shell, output, expected));
        for (String each : block.values(Key.PRINTS)) {
            expect(output.contains(each), block, shell, output, each);
        }
        keepVariables(step.command());
    }

    private void keepVariables(String commands) {
        commands.lines().filter(line -> ASSIGNMENTS.matcher(line).matches()).forEach(variables::add);
    }

    private String check(CommandBlock block, Step step, List<String> shell, int status) throws IOException {
        try (Terminal running = open(step.command(), shell)) {
            int actualStatus = running.waitFor(TIMEOUT);
            expect(
                    actualStatus == status,
                    block,
                    shell,
                    running.output() + "and exited with status " + actualStatus,
                    "status " + status);
            return running.output();
        } catch (AssertionError | Command.FailedException failure) {
            throw new AssertionError(location(block) + ": " + failure.getMessage(), failure);
        }
    }

    private Terminal open(String commands, List<String> shell) throws IOException {
        started++;
        // Abort the script at the first failing command.
        Path script = Files.writeString(
                scratch.resolve(started + ".sh"), "set -e\n" + String.join("\n", variables) + "\n" + commands + "\n");
        List<String> command = new ArrayList<>(List.of("setsid"));
        command.addAll(shell);
        command.add(script.toString());
        return new Terminal(
                Command.of(loopback.command(command)).in(directory).env(environment),
                scratch.resolve(started + ".out"));
    }

    private void expect(boolean condition, CommandBlock block, List<String> shell, String output, String expected) {
        if (!condition) {
            throw new AssertionError(location(block) + " in " + shell.get(0) + " printed\n" + output + "\nexpected\n"
                    + expected + "\n" + terminalOutputs());
        }
    }

    private String terminalOutputs() {
        return String.join(
                "\n",
                terminals.entrySet().stream()
                        .map(each -> location(each.getKey()) + " printed\n"
                                + each.getValue().output())
                        .toList());
    }

    private String location(CommandBlock block) {
        return page + ":" + block.line();
    }

    /** Waits for the expected output of each terminal, then stops them all. */
    void stopTerminals() throws IOException {
        for (Map.Entry<CommandBlock, Terminal> each : terminals.entrySet()) {
            for (String expected : each.getKey().values(Key.PRINTS)) {
                await().alias(location(each.getKey()) + " prints " + expected)
                        .atMost(TIMEOUT)
                        .until(() -> each.getValue().output().contains(expected));
            }
        }
        closeTerminals();
    }

    private void closeTerminals() throws IOException {
        // Signal all terminals before waiting for any of them, because some need several seconds to exit.
        for (Terminal each : terminals.values()) {
            each.interrupt();
        }
        for (Terminal each : terminals.values()) {
            each.close();
        }
        terminals.clear();
    }

    @Override
    public void close() throws IOException {
        try (loopback) {
            closeTerminals();
        }
    }
}
