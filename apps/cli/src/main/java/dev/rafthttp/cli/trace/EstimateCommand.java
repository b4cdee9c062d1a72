package dev.rafthttp.cli.trace;

import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Examples;
import dev.rafthttp.cli.options.LogOptions;
import dev.rafthttp.zstd.ZstdCompression;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code rafthttp trace estimate}: prints what compression would save on the messages of traces. */
@Command(
        name = "estimate",
        description = "Prints what --peer-compression zstd would save on the messages of traces: the bytes before and"
                + " after, for each direction and lane.",
        exitCodeList = {
            "0:all was read",
            "1:a file cannot be read, or is no trace; or zstd cannot be loaded",
            Commands.EXIT_2
        })
@Examples("""
        rafthttp trace estimate trace.gz
        """)
public final class EstimateCommand implements Callable<Integer> {
    private final ValidationErrors errors;
    private final PrintStream out;
    private final PrintStream err;

    @Mixin
    private LogOptions log;

    @Parameters(paramLabel = "FILE", arity = "0..*", description = TraceFiles.DESCRIPTION)
    private List<String> files = List.of();

    /** @param errors the errors found so far */
    public EstimateCommand(ValidationErrors errors, PrintStream out, PrintStream err) {
        this.errors = errors;
        this.out = out;
        this.err = err;
    }

    @Override
    public Integer call() {
        log.check(errors);
        TraceFiles traces = TraceFiles.of(files, errors);
        errors.throwIfAny();
        try (Estimate estimate = new Estimate(new ZstdCompression(), this::say)) {
            traces.read(estimate);
            estimate.print(out);
            return 0;
        } catch (IOException | IllegalStateException e) {
            say(String.valueOf(e.getMessage()));
            return 1;
        }
    }

    private void say(String what) {
        err.println("rafthttp trace estimate: " + what);
    }
}
