package dev.rafthttp.cli.check;

import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Examples;
import dev.rafthttp.cli.options.LogOptions;
import dev.rafthttp.safety.SafetyChecker;
import dev.rafthttp.safety.SafetyReport;
import java.io.FileInputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code rafthttp check}: checks Raft safety properties in a trace recorded by {@code tap}. */
@Command(
        name = "check",
        description = "Check Raft's safety properties in messages recorded by tap. Prints each violation with the two"
                + " messages that prove it.",
        exitCodeList = {
            "0:No violation was found",
            "1:A file cannot be read, or was not written by tap",
            Commands.EXIT_2,
            "3:A safety property was violated"
        })
@Examples("""
        rafthttp check trace.jsonl
        zcat trace.jsonl.gz | rafthttp check -
        """)
public final class CheckCommand implements Callable<Integer> {
    private static final int VIOLATED = 3;

    private final InputStream in;
    private final PrintStream out;
    private final PrintStream err;

    @Mixin
    private final LogOptions log = new LogOptions();

    @Parameters(
            paramLabel = "FILE",
            arity = "1..*",
            description = "Files written by tap --output; - is standard input.")
    private List<String> files = List.of();

    public CheckCommand(InputStream in, PrintStream out, PrintStream err) {
        this.in = in;
        this.out = out;
        this.err = err;
    }

    @Override
    public Integer call() {
        log.apply();
        SafetyChecker checker = new SafetyChecker(SafetyChecker.DEFAULT_ENTRIES, out::println);
        for (String file : files) {
            try (InputStream trace = file.equals("-") ? in : new FileInputStream(file)) {
                TraceReader.read(
                        trace,
                        (time, routed) -> checker.saw(routed.group(), routed.message(), time.toEpochMilli()),
                        gap -> err.println("rafthttp check: " + file + ": " + gap));
            } catch (FileNotFoundException e) {
                err.println("rafthttp check: cannot read " + e.getMessage());
                return 1;
            } catch (IOException e) {
                err.println("rafthttp check: " + file + ": " + e.getMessage());
                return 1;
            }
        }
        SafetyReport found = checker.report();
        out.println(found.count() + " violations of Raft's safety in " + found.messages() + " messages");
        return found.count() == 0 ? 0 : VIOLATED;
    }
}
