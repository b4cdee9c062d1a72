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

/** Options that set the number of runs and whether each run waits for a line on standard input. */
final class Runs {
    @Option(names = "--runs", description = "how many to print (default ${DEFAULT-VALUE})")
    private int runs;

    @Option(
            names = "--on-demand",
            description =
                    "before each run print \"" + Lines.READY + "\" and wait for a line of standard input; end with it")
    private boolean onDemand;

    private @Nullable BufferedReader input;
    private int begun;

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
        if (begun == runs || onDemand && !isTold(out)) {
            return false;
        }
        begun++;
        return true;
    }

    private boolean isTold(PrintWriter out) {
        if (input == null) {
            input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        }
        out.println(Lines.READY);
        out.flush();
        try {
            return input.readLine() != null;
        } catch (IOException e) {
            throw new UncheckedIOException("standard input cannot be read", e);
        }
    }
}
