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
        description = "Check Raft safety properties in a trace recorded by tap. Prints each violation with the two"
                + " conflicting messages.",
        exitCodeList = {
            "0:No violations found",
            "1:A file is unreadable or is not a valid trace",
            Commands.EXIT_2,
            "3:A safety property was violated",
            "4:The trace contains no messages that can be checked"
        })
@Examples("""
        rafthttp check trace.jsonl
        zcat trace.jsonl.gz | rafthttp check -
        """)
public final class CheckCommand implements Callable<Integer> {
    private static final int EXIT_VIOLATION = 3;
    private static final int EXIT_INCONCLUSIVE = 4;

    private final InputStream in;
    private final PrintStream out;
    private final PrintStream err;

    @Mixin
    private final LogOptions log = new LogOptions();

    @Parameters(
            paramLabel = "FILE",
            arity = "1..*",
            description = "Trace files written by tap --output, or - for standard input.")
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
                        (routed, timeMillis) -> checker.saw(routed.group(), routed.message(), timeMillis),
                        gap -> err.println("rafthttp check: " + file + ": " + gap));
            } catch (FileNotFoundException e) {
                err.println("rafthttp check: cannot read " + e.getMessage());
                return 1;
            } catch (IOException e) {
                err.println("rafthttp check: cannot read " + file + ": " + e.getMessage());
                return 1;
            }
        }
        SafetyReport report = checker.report();
        if (report.isInconclusive()) {
            err.println("rafthttp check: no checkable messages found (" + report.messages()
                    + " read); only append, heartbeat, vote and snapshot messages with a term can be checked");
            return EXIT_INCONCLUSIVE;
        }
        String skipped = report.skipped() == 0 ? "" : ", skipped: " + report.skipped();
        out.println("messages checked: " + (report.messages() - report.skipped()) + skipped + ", safety violations: "
                + report.count());
        return report.count() == 0 ? 0 : EXIT_VIOLATION;
    }
}
