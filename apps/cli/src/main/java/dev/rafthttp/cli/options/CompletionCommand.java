package dev.rafthttp.cli.options;

import java.io.PrintStream;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;

/** {@code rafthttp completion}: prints a shell completion script. */
@Command(
        name = "completion",
        description = "Print a shell completion script.",
        exitCodeList = {"0:Success", Commands.EXIT_2})
@Examples("""
        # Enable completion in this shell. Add the line to ~/.bashrc or ~/.zshrc to make it permanent.
        source <(rafthttp completion bash)
        """)
public final class CompletionCommand implements Callable<Integer> {
    private final PrintStream out;
    private final Supplier<List<?>> commands;

    @Parameters(paramLabel = "SHELL", description = "Target shell: bash or zsh.")
    private String shell = "";

    /** @param commands supplies the commands to generate completions for */
    public CompletionCommand(PrintStream out, Supplier<List<?>> commands) {
        this.out = out;
        this.commands = commands;
    }

    @Override
    public Integer call() {
        if (!shell.equals("bash") && !shell.equals("zsh")) {
            throw OptionException.invalid("SHELL", shell, "bash or zsh");
        }
        CommandLine all = Commands.tree(commands.get(), List.of())
                .addSubcommand("version", CommandSpec.create())
                .addSubcommand(new CommandLine.HelpCommand());
        // The same script works in both bash and zsh.
        out.print(AutoComplete.bash(all.getCommandName(), all));
        return 0;
    }
}
