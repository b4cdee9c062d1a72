package dev.rafthttp.cli.check;

import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Examples;
import dev.rafthttp.cli.options.LogOptions;
import dev.rafthttp.internal.io.SafeFiles;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.nemesis.trace.Diagram;
import dev.rafthttp.nemesis.trace.TraceRecord;
import dev.rafthttp.safety.SafetyChecker;
import dev.rafthttp.safety.SafetyProperty;
import dev.rafthttp.safety.SafetyReport;
import dev.rafthttp.safety.SafetyViolation;
import java.io.FileInputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code rafthttp check}: checks Raft safety properties in a trace recorded by {@code tap} or the nemesis. */
@Command(
        name = "check",
        description = "Check Raft safety properties in a trace recorded by tap or the nemesis. Prints each violation"
                + " with the two messages that show it.",
        exitCodeList = {
            "0:No violations found",
            "1:A file is unreadable or is not a valid trace, or the diagram cannot be written",
            Commands.EXIT_2,
            "3:A safety property was violated",
            "4:The trace contains no messages that can be checked, or is incomplete"
        })
@Examples("""
        rafthttp check trace.jsonl
        rafthttp check --ignore single-vote --diagram trace.html trace.jsonl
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

    @Option(
            names = "--diagram",
            paramLabel = "FILE",
            converter = PageFile.class,
            description = "HTML file to write, with a space-time diagram of the first violation, or else of the end of"
                    + " the trace.")
    private @Nullable Path page;

    @Option(
            names = "--ignore",
            paramLabel = "PROPERTY",
            split = ",",
            converter = Property.class,
            description = "Safety property whose violations are not reported, such as single-vote. Repeatable.")
    private List<SafetyProperty> ignored = new ArrayList<>();

    private long violations;
    private long ignoredViolations;
    private boolean isIncomplete;

    static final class Property implements ITypeConverter<SafetyProperty> {
        @Override
        public SafetyProperty convert(String label) {
            return SafetyProperty.ofLabel(label);
        }
    }

    /** Requires the extension, so that {@code --diagram *.jsonl} cannot overwrite a trace. */
    static final class PageFile implements ITypeConverter<Path> {
        @Override
        public Path convert(String text) {
            if (!text.endsWith(".html")) {
                throw new IllegalArgumentException("expected the name of the page to write, ending in .html");
            }
            return Path.of(text);
        }
    }

    public CheckCommand(InputStream in, PrintStream out, PrintStream err) {
        this.in = in;
        this.out = out;
        this.err = err;
    }

    @Override
    public Integer call() {
        log.apply();
        Diagram diagram = new Diagram();
        SafetyChecker checker =
                new SafetyChecker(SafetyChecker.DEFAULT_ENTRIES, violation -> onViolation(violation, diagram));
        for (String file : files) {
            HistoryReplay history = new HistoryReplay();
            try (InputStream trace = file.equals("-") ? in : new FileInputStream(file)) {
                isIncomplete |= TraceReader.read(
                        trace,
                        record -> onRecord(record, checker, history, diagram),
                        gap -> err.println("rafthttp check: " + file + ": " + gap));
            } catch (FileNotFoundException e) {
                err.println("rafthttp check: cannot read " + e.getMessage());
                return 1;
            } catch (IOException e) {
                err.println("rafthttp check: cannot read " + file + ": " + e.getMessage());
                return 1;
            }
            conclude(file, history, diagram);
        }
        int status = summarize(checker.report());
        if (page != null) {
            try (OutputStream html = SafeFiles.newPrivateOutputStream(page)) {
                html.write(diagram.toHtml().getBytes(StandardCharsets.UTF_8));
            } catch (IOException e) {
                err.println("rafthttp check: cannot write " + page + ": " + Failures.brief(e));
                return 1;
            }
            out.println("diagram: " + page);
        }
        return status;
    }

    private void onRecord(TraceRecord record, SafetyChecker checker, HistoryReplay history, Diagram diagram) {
        history.add(record, checker);
        if (page != null) {
            diagram.add(record);
        }
    }

    private void conclude(String file, HistoryReplay history, Diagram diagram) {
        history.violations().forEach(violation -> onViolation(violation, diagram));
        history.coverage().ifPresent(out::println);
        history.gap().ifPresent(gap -> {
            isIncomplete = true;
            err.println("rafthttp check: " + file + ": the trace is incomplete (" + gap
                    + "), so the members' histories cannot be checked");
        });
    }

    private void onViolation(SafetyViolation violation, Diagram diagram) {
        if (ignored.contains(violation.property())) {
            ignoredViolations++;
        } else {
            violations++;
            out.println(violation);
            diagram.highlight(violation);
        }
    }

    private int summarize(SafetyReport report) {
        if (report.isInconclusive() && violations == 0) {
            err.println("rafthttp check: no checkable messages found (" + report.messages()
                    + " read); only append, heartbeat, vote and snapshot messages with a term can be checked");
            return EXIT_INCONCLUSIVE;
        }
        String skipped = report.skipped() == 0 ? "" : ", skipped: " + report.skipped();
        out.println("messages checked: " + (report.messages() - report.skipped()) + skipped + ", safety violations: "
                + violations + (ignored.isEmpty() ? "" : ", ignored: " + ignoredViolations));
        if (violations > 0) {
            return EXIT_VIOLATION;
        }
        if (isIncomplete) {
            err.println("rafthttp check: the result is inconclusive, because the missing part could show a violation");
            return EXIT_INCONCLUSIVE;
        }
        return 0;
    }
}
