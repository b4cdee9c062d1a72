package dev.rafthttp.cli.trace;

import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.admin.json.Routed;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Examples;
import dev.rafthttp.cli.options.LogOptions;
import dev.rafthttp.safety.SafetyChecker;
import dev.rafthttp.safety.SafetyReport;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code rafthttp trace check}: checks Raft's safety properties in traces. */
@Command(
        name = "check",
        description =
                "Checks Raft's safety properties in the messages of traces, and prints each violation with the two"
                        + " messages that prove it.",
        exitCodeList = {
            "0:there is no violation",
            "1:a file cannot be read, or is no trace",
            Commands.EXIT_2,
            "3:the members violated a safety property"
        })
@Examples("""
        rafthttp trace check trace.gz
        """)
public final class CheckCommand implements Callable<Integer> {
    private static final int VIOLATED = 3;

    private final ValidationErrors errors;
    private final PrintStream out;
    private final PrintStream err;

    @Mixin
    private LogOptions log;

    @Parameters(paramLabel = "FILE", arity = "0..*", description = TraceFiles.DESCRIPTION)
    private List<String> files = List.of();

    /** @param errors the errors found so far */
    public CheckCommand(ValidationErrors errors, PrintStream out, PrintStream err) {
        this.errors = errors;
        this.out = out;
        this.err = err;
    }

    @Override
    public Integer call() {
        log.check(errors);
        TraceFiles traces = TraceFiles.of(files, errors);
        errors.throwIfAny();
        // Messages may be missing, so nothing is concluded from what is not there.
        SafetyChecker checker = new SafetyChecker(SafetyChecker.DEFAULT_ENTRIES, false, out::println);
        try {
            traces.read(new CheckingSink(checker));
        } catch (IOException e) {
            err.println("rafthttp trace check: " + e.getMessage());
            return 1;
        }
        SafetyReport found = checker.report();
        out.println(found.count() + " violations of Raft's safety in " + found.messages() + " messages");
        return found.count() == 0 ? 0 : VIOLATED;
    }

    private final class CheckingSink implements TraceReader.Sink {
        private final SafetyChecker checker;

        CheckingSink(SafetyChecker checker) {
            this.checker = checker;
        }

        @Override
        public boolean message(long line, Instant time, Routed routed) {
            checker.saw(routed.group(), routed.message(), time.toEpochMilli());
            return true;
        }

        /** The checker finds what the other messages show. */
        @Override
        public void gap(String what) {
            err.println("rafthttp trace check: " + what);
        }
    }
}
