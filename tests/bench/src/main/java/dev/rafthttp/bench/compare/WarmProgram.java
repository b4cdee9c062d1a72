package dev.rafthttp.bench.compare;

import dev.rafthttp.bench.measure.Lines;
import dev.rafthttp.bench.measure.ResidentMemory;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.Writer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A program that has been started and warmed up. It makes a run whenever it is told to, and is idle between runs. */
public final class WarmProgram implements AutoCloseable {
    static final Duration END_LIMIT = Duration.ofSeconds(30);

    private final String name;
    private final File errors;
    private final ChildProcess process;
    private final BufferedReader output;
    private final Writer input;

    /**
     * Starts the program, and returns when it is ready.
     *
     * @param command that prints {@link Lines#READY} and waits for a line before each run
     * @param errors the file that takes its standard error
     * @throws IOException if it cannot be started, or ends before it is ready
     */
    WarmProgram(String name, List<String> command, File errors) throws IOException, InterruptedException {
        this.name = name;
        this.errors = errors;
        process = Command.of(command).startPiped(errors.toPath());
        output = process.process().inputReader();
        input = process.process().outputWriter();
        boolean ready = false;
        try {
            untilReady();
            ready = true;
        } finally {
            if (!ready) {
                close();
            }
        }
    }

    /**
     * Tells it to make a run, and waits for the end of the run.
     *
     * @param shown is given each line as it comes
     * @return the lines it printed, and those of {@link ResidentMemory}
     * @throws IOException if it ends before it is ready for the next
     */
    public List<String> run(Consumer<String> shown) throws IOException, InterruptedException {
        input.write('\n');
        input.flush();
        List<String> lines = untilReady();
        lines.addAll(ResidentMemory.lines(process.process().toHandle()));
        lines.forEach(shown);
        return lines;
    }

    private List<String> untilReady() throws IOException, InterruptedException {
        List<String> lines = new ArrayList<>();
        for (@Nullable String line = output.readLine(); line != null; line = output.readLine()) {
            if (line.equals(Lines.READY)) {
                return lines;
            }
            lines.add(line);
        }
        throw new IOException(name + " ended with status " + process.awaitExit(END_LIMIT) + "; see " + errors);
    }

    /** Ends the program, by closing its standard input. */
    @Override
    public void close() throws IOException {
        try (process) {
            input.close();
            process.endsWithin(END_LIMIT);
        }
    }
}
