package dev.rafthttp.cli.options;

import dev.rafthttp.admin.config.ValidationErrors;
import java.io.PrintStream;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;

/** {@code rafthttp completion}: prints a script with which a shell completes commands and options. */
@Command(
        name = "completion",
        description = "Prints a script with which the shell completes the commands and options of rafthttp.",
        exitCodeList = {"0:the script was printed", Commands.EXIT_2})
@Examples("""
        # For this shell; in ~/.bashrc or ~/.zshrc for all.
        source <(rafthttp completion bash)
        """)
public final class CompletionCommand implements Callable<Integer> {
    private static final String EXPECTED = "bash or zsh";

    private final ValidationErrors errors;
    private final PrintStream out;
    private final List<?> others;

    @Parameters(paramLabel = "SHELL", arity = "0..1", description = EXPECTED)
    private @Nullable String shell;

    /** @param others all other commands */
    public CompletionCommand(ValidationErrors errors, PrintStream out, List<?> others) {
        this.errors = errors;
        this.out = out;
        this.others = others;
    }

    @Override
    public Integer call() {
        if (shell == null) {
            errors.missing("SHELL", EXPECTED);
        } else if (!shell.equals("bash") && !shell.equals("zsh")) {
            errors.add("SHELL", shell, EXPECTED);
        }
        errors.throwIfAny();
        CommandLine all = Commands.tree(others, List.of())
                .addSubcommand("completion", CommandSpec.create())
                .addSubcommand("version", CommandSpec.create())
                .addSubcommand(new CommandLine.HelpCommand());
        // The script finds out itself which of the two shells reads it.
        out.print(AutoComplete.bash(all.getCommandName(), all));
        return 0;
    }
}
