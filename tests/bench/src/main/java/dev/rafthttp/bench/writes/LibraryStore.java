package dev.rafthttp.bench.writes;

import dev.rafthttp.bench.link.TemporaryFolder;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.Jvm;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A store on a Raft library in Java: a {@link LibraryProcess}, which also has the clients. */
final class LibraryStore implements Store {
    /** As {@code compare} runs its Java processes. */
    private static final List<String> JAVA_OPTIONS = List.of("-Xmx2g", "-XX:+UseParallelGC");

    private static final Duration END_LIMIT = Duration.ofSeconds(10);

    private final TemporaryFolder folder = TemporaryFolder.create();
    private final ChildProcess process;
    private final BufferedReader output;
    private final BufferedWriter input;

    /**
     * Starts it, and returns when it has a leader.
     *
     * @param store the class that {@link LibraryProcess} makes
     * @param size bytes of each value
     */
    LibraryStore(Class<?> store, int size) throws IOException {
        List<Object> words = new ArrayList<>(List.of(Jvm.JAVA));
        words.addAll(JAVA_OPTIONS);
        words.addAll(List.of("-cp", System.getProperty("java.class.path"), LibraryProcess.class.getName()));
        words.addAll(List.of(store.getName(), folder.path(), size));
        process = Command.of(words).startPiped();
        output = process.process().inputReader();
        input = process.process().outputWriter();
        try {
            nextLine();
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    @Override
    public Sample measure(int writers, int seconds) throws IOException {
        input.write(writers + " " + seconds + "\n");
        input.flush();
        return Sample.parse(nextLine());
    }

    /** The libraries may print lines of their own. */
    private String nextLine() throws IOException {
        for (@Nullable String line = output.readLine(); line != null; line = output.readLine()) {
            if (line.startsWith(Sample.LINE)) {
                return line;
            }
        }
        throw new IOException(process + " has ended");
    }

    @Override
    public void close() {
        try (folder;
                process) {
            input.close();
            process.endsWithin(END_LIMIT);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
