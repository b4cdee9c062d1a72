package dev.rafthttp.cli.decode;

import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.admin.json.Routed;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Examples;
import dev.rafthttp.cli.options.LogOptions;
import dev.rafthttp.cli.trace.TraceFiles;
import dev.rafthttp.cli.trace.TraceReader;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code rafthttp trace print}: prints the messages of traces, as {@link DecodeCommand} prints those of a capture. */
@Command(
        name = "print",
        description =
                "Prints the messages of traces, one per line: the line in the file, from and to, type, term, index,"
                        + " entries, bytes, commit.",
        exitCodeList = {"0:all was read", "1:a file cannot be read, or is no trace", Commands.EXIT_2})
@Examples("""
        rafthttp trace print trace.gz
        """)
public final class PrintCommand implements Callable<Integer> {
    private final ValidationErrors errors;
    private final PrintStream out;
    private final PrintStream err;

    @Mixin
    private LogOptions log;

    @Option(names = "--json", description = "print one JSON object per line, with the whole message")
    private boolean json;

    @Parameters(paramLabel = "FILE", arity = "0..*", description = TraceFiles.DESCRIPTION)
    private List<String> files = List.of();

    /** @param errors the errors found so far */
    public PrintCommand(ValidationErrors errors, PrintStream out, PrintStream err) {
        this.errors = errors;
        this.out = out;
        this.err = err;
    }

    @Override
    public Integer call() {
        log.check(errors);
        TraceFiles traces = TraceFiles.of(files, errors);
        errors.throwIfAny();
        PrintWriter text = new PrintWriter(out, false, StandardCharsets.UTF_8);
        try {
            traces.read(new PrintingSink(json ? new JsonPrinter(text) : new LinePrinter(text), err));
            return 0;
        } catch (IOException e) {
            text.flush();
            err.println("rafthttp trace print: " + e.getMessage());
            return 1;
        } finally {
            text.flush();
        }
    }

    /** In the place of the offset stands the number of the line. */
    private record PrintingSink(CaptureReader.Printer printer, PrintStream err) implements TraceReader.Sink {
        @Override
        public boolean message(long line, Instant time, Routed routed) {
            printer.message(line, routed, routed.message().getSerializedSize());
            return printer.isRead();
        }

        @Override
        public void gap(String what) {
            err.println("rafthttp trace print: " + what);
        }
    }
}
