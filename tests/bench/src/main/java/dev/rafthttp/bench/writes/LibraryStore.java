package dev.rafthttp.bench.writes;

import dev.rafthttp.bench.library.LibraryJvm;
import dev.rafthttp.bench.link.TemporaryDirectory;
import dev.rafthttp.testkit.ChildProcess;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A store built on a Java Raft library. It runs together with its clients in a {@link LibraryProcess}. */
final class LibraryStore implements Store {
    /** A large heap, because one JVM contains all members and their clients. */
    private static final List<String> JAVA_OPTIONS = List.of("-Xmx2g", "-XX:+UseParallelGC");

    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(10);

    private final TemporaryDirectory directory;
    private final ChildProcess process;
    private final BufferedReader output;
    private final BufferedWriter input;
    private final Sample startup;

    /** Starts the process and waits for a leader. */
    LibraryStore(LibraryJvm library, LogLocation log, Workload workload) throws IOException {
        directory = TemporaryDirectory.in(log.directory());
        long start = System.nanoTime();
        List<String> options = new ArrayList<>(JAVA_OPTIONS);
        options.add("-Dbench.snapshotInterval=" + workload.snapshotInterval());
        List<?> arguments = List.of(workload.groups(), workload.size(), workload.hasProxies());
        process = library.command(
                        options, LibraryProcess.class, directory.path().resolve("data"), arguments)
                .startPiped();
        output = process.process().inputReader();
        input = process.process().outputWriter();
        try {
            nextLine();
        } catch (IOException e) {
            close();
            throw e;
        }
        startup = Sample.EMPTY.with(Figure.START_SECONDS, (System.nanoTime() - start) / 1e9);
    }

    @Override
    public Sample startup() {
        return startup;
    }

    @Override
    public Sample measure(Load load, int seconds) throws IOException {
        input.write(seconds + " " + load.toLine() + "\n");
        input.flush();
        return Sample.parse(nextLine());
    }

    /** Returns the next sample line, skipping any library output. */
    private String nextLine() throws IOException {
        for (@Nullable String line = output.readLine(); line != null; line = output.readLine()) {
            if (line.startsWith(Sample.LINE)) {
                return line;
            }
        }
        throw new IOException(process + " exited unexpectedly");
    }

    @Override
    public void close() {
        try (directory;
                process) {
            input.close();
            process.exitsWithin(EXIT_TIMEOUT);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
