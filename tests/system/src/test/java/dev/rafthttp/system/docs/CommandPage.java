package dev.rafthttp.system.docs;

import dev.rafthttp.system.docs.CommandBlock.Directive;
import dev.rafthttp.system.docs.CommandBlock.Key;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Extracts the command blocks (fenced blocks without a language) from a Markdown document. */
final class CommandPage {
    private static final Pattern FENCE = Pattern.compile("( *)```(.*)");
    private static final Pattern DIRECTIVE = Pattern.compile(" *<!-- ([^:]+?)(?:: (.+?))? -->");

    /** Matches shell comments, which interactive zsh treats as arguments. */
    private static final Pattern COMMENT = Pattern.compile("(?:^|\\s)#(?:\\s|$)");

    private final String name;
    private final List<String> lines;
    private final List<CommandBlock> blocks = new ArrayList<>();
    private final List<Directive> pending = new ArrayList<>();

    private CommandPage(String name, List<String> lines) {
        this.name = name;
        this.lines = lines;
    }

    /**
     * Returns the command blocks in document order.
     *
     * @throws IllegalArgumentException if a block or directive is malformed
     */
    static List<CommandBlock> blocks(String name, List<String> lines) {
        CommandPage page = new CommandPage(name, lines);
        page.read();
        return List.copyOf(page.blocks);
    }

    private void read() {
        for (int index = 0; index < lines.size(); index++) {
            Matcher fence = FENCE.matcher(lines.get(index));
            Matcher directive = DIRECTIVE.matcher(lines.get(index));
            if (fence.matches()) {
                index = block(index, fence.group(1), fence.group(2));
            } else if (directive.matches()) {
                pending.add(new Directive(
                        key(index, directive.group(1)),
                        Optional.ofNullable(directive.group(2)).orElse("")));
            } else {
                expect(pending.isEmpty(), index, "directive must be directly above a command block");
            }
        }
        expect(pending.isEmpty(), lines.size() - 1, "directive must be directly above a command block");
    }

    private Key key(int index, String text) {
        return Key.of(text)
                .orElseThrow(() -> new IllegalArgumentException(location(index) + ": unknown directive '" + text
                        + "', expected one of " + List.of(Key.values())));
    }

    /** Parses the block that starts at {@code open} and returns the index of its closing fence. */
    private int block(int open, String indentation, String language) {
        int close = open + 1;
        while (close < lines.size() && !lines.get(close).equals(indentation + "```")) {
            close++;
        }
        expect(close < lines.size(), open, "unclosed code block");
        if (language.isEmpty()) {
            List<String> commands = lines.subList(open + 1, close).stream()
                    .map(line -> line.startsWith(indentation) ? line.substring(indentation.length()) : line)
                    .toList();
            expect(!commands.isEmpty(), open, "empty command block");
            boolean isComment =
                    commands.stream().anyMatch(line -> COMMENT.matcher(line).find());
            expect(!isComment, open, "command block contains a comment, which interactive zsh treats as arguments");
            CommandBlock block = new CommandBlock(open + 1, commands, pending);
            expect(!block.value(Key.NOT_RUN).equals(Optional.of("")), open, "'not run' directive requires a reason");
            blocks.add(block);
            pending.clear();
        }
        expect(pending.isEmpty(), open, "directive cannot be applied to a " + language + " block");
        return close;
    }

    private void expect(boolean condition, int index, String message) {
        if (!condition) {
            throw new IllegalArgumentException(location(index) + ": " + message);
        }
    }

    private String location(int index) {
        return name + ":" + (index + 1);
    }
}
