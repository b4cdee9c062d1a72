package dev.rafthttp.system.docs;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A fenced command block in a Markdown document, along with its directives.
 *
 * @param line the 1-based line number of the opening fence
 * @param lines the contents of the block, with the fence's indentation removed
 */
record CommandBlock(int line, List<String> lines, List<Directive> directives) {
    private static final String PROMPT = "$ ";

    /** Matches single-quoted strings, which no shell expands. */
    private static final Pattern QUOTED = Pattern.compile("'[^']*'");

    /** Matches expansions and output commands, whose behavior differs between shells. */
    private static final Pattern SHELL_LOGIC =
            Pattern.compile("[$`*?\\[~;]|^\\w+=|\\becho\\b|\\bprintf\\b", Pattern.MULTILINE);

    /**
     * An instruction for the test runner in an HTML comment above the fence: {@code <!-- KEY: VALUE -->}.
     *
     * @param value the value, or an empty string if the directive has none
     */
    record Directive(Key key, String value) {}

    /** The supported directives. */
    enum Key {
        /** Skips the block. The value is the reason. */
        NOT_RUN("not run"),
        /**
         * Runs the block in the background. The optional value is a command that succeeds once the background process
         * is ready.
         */
        TERMINAL("terminal"),
        /** Stops all background terminals, like Ctrl-C. */
        STOP_TERMINALS("stop all terminals"),
        /** Runs a setup command before the block. */
        BEFORE("before"),
        /**
         * Asserts that the output contains the value. The output of a background terminal is checked when the terminal
         * is stopped.
         */
        PRINTS("prints"),
        /** Runs the block in only one shell. Used for blocks that cannot be run twice. */
        ONCE("once"),
        /** Sets the expected exit status for a single-command block. The default is 0. */
        EXIT_STATUS("exit status"),
        /** Runs a command before the block to download dependencies. The command runs outside the network namespace. */
        FETCH("fetch");

        private final String text;

        Key(String text) {
            this.text = text;
        }

        static Optional<Key> of(String text) {
            return List.of(values()).stream()
                    .filter(each -> each.text.equals(text))
                    .findFirst();
        }
    }

    /**
     * A command and its expected output.
     *
     * @param output the exact output, or empty if the block has no {@code $} prompts
     */
    record Step(String command, Optional<String> output) {}

    CommandBlock {
        lines = List.copyOf(lines);
        directives = List.copyOf(directives);
    }

    boolean has(Key key) {
        return value(key).isPresent();
    }

    Optional<String> value(Key key) {
        return values(key).stream().findFirst();
    }

    List<String> values(Key key) {
        return directives.stream()
                .filter(each -> each.key() == key)
                .map(Directive::value)
                .toList();
    }

    /** Returns whether the commands might behave differently in different shells. */
    boolean hasShellLogic() {
        String commands = QUOTED.matcher(String.join("\n", lines)).replaceAll("''");
        return SHELL_LOGIC.matcher(commands).find();
    }

    /** Splits the block into steps, in execution order. */
    List<Step> steps() {
        if (!lines.get(0).startsWith(PROMPT)) {
            return List.of(new Step(String.join("\n", lines), Optional.empty()));
        }
        List<Step> steps = new ArrayList<>();
        for (int start = 0; start < lines.size(); ) {
            int end = start + 1;
            while (lines.get(end - 1).endsWith("\\")) {
                end++;
            }
            int next = end;
            while (next < lines.size() && !lines.get(next).startsWith(PROMPT)) {
                next++;
            }
            String command = String.join("\n", lines.subList(start, end)).substring(PROMPT.length());
            String output = String.join(
                    "",
                    lines.subList(end, next).stream().map(line -> line + "\n").toList());
            steps.add(new Step(command, Optional.of(output)));
            start = next;
        }
        return steps;
    }
}
