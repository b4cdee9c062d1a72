package dev.rafthttp.bench.writes;

import dev.rafthttp.bench.link.TemporaryDirectory;
import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.Jvm;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;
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

    /**
     * Starts the process and waits for a leader.
     *
     * @param store the name of the class that {@link LibraryProcess} instantiates
     */
    private LibraryStore(String store, String classPath, LogLocation log, Workload workload) throws IOException {
        directory = TemporaryDirectory.in(log.directory());
        long start = System.nanoTime();
        List<Object> words = new ArrayList<>(List.of(Jvm.JAVA));
        words.addAll(JAVA_OPTIONS);
        // SOFAJRaft's transport logs to the home directory, and its buffers exceed the default limit with 32 groups.
        words.addAll(List.of("-Duser.home=" + directory.path(), "-XX:MaxDirectMemorySize=6g"));
        words.add("-Dbench.groups=" + workload.groups());
        words.add("-Dbench.snapshotInterval=" + workload.snapshotInterval());
        words.addAll(List.of("-cp", classPath, LibraryProcess.class.getName()));
        words.addAll(List.of(store, directory.path(), workload.size()));
        process = Command.of(words).startPiped();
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

    static LibraryStore of(Class<?> store, LogLocation log, Workload workload) throws IOException {
        return new LibraryStore(store.getName(), System.getProperty("java.class.path"), log, workload);
    }

    /** Apart from the load generator, its class path has only its own dependencies, such as an older RocksDB. */
    static LibraryStore sofaJRaft(LogLocation log, Workload workload) throws IOException {
        Path target = Checkout.resolve("tests/bench/peers/sofajraft/target");
        String classPath = Stream.concat(
                        Stream.of(target.resolve("classes").toString(), target.resolve("lib") + "/*"),
                        Stream.of(LibraryProcess.class, Checkout.class, Histogram.class)
                                .map(LibraryStore::locationOf))
                .collect(Collectors.joining(File.pathSeparator));
        return new LibraryStore("dev.rafthttp.bench.sofajraft.SofaJRaftGroups", classPath, log, workload);
    }

    private static String locationOf(Class<?> type) {
        return Path.of(URI.create(
                        type.getProtectionDomain().getCodeSource().getLocation().toString()))
                .toString();
    }

    @Override
    public Sample startup() {
        return startup;
    }

    @Override
    public Sample measure(int writers, int seconds) throws IOException {
        input.write(writers + " " + seconds + "\n");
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
