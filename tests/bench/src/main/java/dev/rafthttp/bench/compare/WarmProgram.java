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
import org.jspecify.annotations.Nullable;

/** A warmed-up benchmark process that performs runs on demand and is otherwise idle. */
public final class WarmProgram implements AutoCloseable {
    static final Duration EXIT_TIMEOUT = Duration.ofSeconds(30);

    private final String name;
    private final File errors;
    private final ChildProcess process;
    private final BufferedReader output;
    private final Writer input;

    /**
     * Starts the program and waits until it is ready.
     *
     * @param command a command that prints {@link Lines#READY} and reads a line before each run
     * @param errors the file for standard error
     * @throws IOException if the program cannot be started or exits before it is ready
     */
    WarmProgram(String name, List<String> command, File errors) throws IOException, InterruptedException {
        this.name = name;
        this.errors = errors;
        process = Command.of(command).startPiped(errors.toPath());
        output = process.process().inputReader();
        input = process.process().outputWriter();
        boolean ready = false;
        try {
            readUntilReady();
            ready = true;
        } finally {
            if (!ready) {
                close();
            }
        }
    }

    /**
     * Triggers one run and waits for it to finish.
     *
     * @return the program's output, followed by the {@link ResidentMemory} lines
     * @throws IOException if the program exits before it is ready for the next run
     */
    public List<String> run() throws IOException, InterruptedException {
        input.write('\n');
        input.flush();
        List<String> lines = readUntilReady();
        lines.addAll(ResidentMemory.lines(process.process().toHandle()));
        return lines;
    }

    private List<String> readUntilReady() throws IOException, InterruptedException {
        List<String> lines = new ArrayList<>();
        for (@Nullable String line = output.readLine(); line != null; line = output.readLine()) {
            if (line.equals(Lines.READY)) {
                return lines;
            }
            lines.add(line);
        }
        throw new IOException(name + " exited with status " + process.awaitExit(EXIT_TIMEOUT) + "; see " + errors);
    }

    /** Stops the program by closing its standard input. */
    @Override
    public void close() throws IOException {
        try (process) {
            input.close();
            process.exitsWithin(EXIT_TIMEOUT);
        }
    }
}
