package dev.rafthttp.bench;

import dev.rafthttp.bench.measure.Lines;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** Command-line options that control the number of runs and whether each run must be triggered from standard input. */
final class Runs {
    @Option(names = "--runs", description = "number of runs (default ${DEFAULT-VALUE})")
    private int runs;

    @Option(
            names = "--on-demand",
            description =
                    "print \"" + Lines.READY + "\" and read a line from standard input before each run; exit on EOF")
    private boolean onDemand;

    private @Nullable BufferedReader input;
    private int started;

    /** @param runs the default number of runs */
    Runs(int runs) {
        this.runs = runs;
    }

    void check(CommandLine command) {
        Arguments.atLeast(command, "--runs", runs, 1);
    }

    boolean isOnDemand() {
        return onDemand;
    }

    /** Waits until the next run may start. Returns false if there are no more runs. */
    boolean next(PrintWriter out) {
        if (started == runs || onDemand && !awaitTrigger(out)) {
            return false;
        }
        started++;
        return true;
    }

    private boolean awaitTrigger(PrintWriter out) {
        if (input == null) {
            input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        }
        out.println(Lines.READY);
        out.flush();
        try {
            return input.readLine() != null;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read standard input", e);
        }
    }
}
