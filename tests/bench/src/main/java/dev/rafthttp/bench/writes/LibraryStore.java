package dev.rafthttp.bench.writes;

import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A store on a Raft library in Java: a {@link LibraryProcess}, which also has the clients. */
final class LibraryStore implements Store {
    /** As {@code compare} runs its Java processes. */
    private static final List<String> JAVA_OPTIONS = List.of("-Xmx2g", "-XX:+UseParallelGC");

    private static final long END_SECONDS = 10;

    private final TemporaryFolder folder = TemporaryFolder.create();
    private final Process process;
    private final BufferedReader output;
    private final BufferedWriter input;

    /**
     * Starts it, and returns when it has a leader.
     *
     * @param store the class that {@link LibraryProcess} makes
     * @param size bytes of each value
     */
    LibraryStore(String classPath, String store, int size) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString());
        builder.command().addAll(JAVA_OPTIONS);
        builder.command()
                .addAll(List.of(
                        "-cp",
                        classPath,
                        LibraryProcess.class.getName(),
                        store,
                        folder.path().toString(),
                        String.valueOf(size)));
        process = builder.redirectError(ProcessBuilder.Redirect.INHERIT).start();
        output = process.inputReader();
        input = process.outputWriter();
        try {
            nextLine();
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    /** The class path of this process. */
    static String ownClassPath() {
        return System.getProperty("java.class.path");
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
        throw new IOException(process.info().commandLine().orElse("the process of a store") + " has ended");
    }

    @Override
    public void close() {
        try {
            input.close();
            if (!process.waitFor(END_SECONDS, TimeUnit.SECONDS)) {
                process.destroyForcibly().waitFor();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            process.destroyForcibly();
            Thread.currentThread().interrupt();
        } finally {
            folder.close();
        }
    }
}
