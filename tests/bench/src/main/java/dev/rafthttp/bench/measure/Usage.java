package dev.rafthttp.bench.measure;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Measures the CPU time of one process, and how often a processor switches away from one of its threads. Linux counts
 * switches per thread, and forgets the count when the thread ends. This class keeps each count that it has seen, so the
 * sum misses only what a thread did between the last call of {@link #read} and its end.
 */
public final class Usage {
    private static final Pattern SWITCHES = Pattern.compile("(?m)^(?:non)?voluntary_ctxt_switches:\\s*(\\d+)$");

    private final ProcessHandle process;
    private final Path threads;

    /** The last known count of each thread, including threads that have ended. */
    private final Map<Path, Long> switches = new HashMap<>();

    public Usage(ProcessHandle process) {
        this(process, Path.of("/proc", String.valueOf(process.pid()), "task"));
    }

    /** @param threads the directory with one directory per thread, in which a file named status has the counts */
    Usage(ProcessHandle process, Path threads) {
        this.process = process;
        this.threads = threads;
    }

    /**
     * Looks at all threads.
     *
     * @throws IllegalStateException if the process has ended
     */
    public Reading read() {
        return new Reading(ProcessCpu.nanos(process), switches());
    }

    private long switches() {
        try (DirectoryStream<Path> directories = Files.newDirectoryStream(threads)) {
            for (Path directory : directories) {
                switchesOf(directory);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("context switches are counted in " + threads + ", which only Linux has", e);
        }
        return switches.values().stream().mapToLong(Long::longValue).sum();
    }

    private void switchesOf(Path directory) {
        String status;
        try {
            status = Files.readString(directory.resolve("status"));
        } catch (IOException ended) {
            // The thread has ended since the directory was listed. Its last known count stays in the sum.
            return;
        }
        long sum = 0;
        for (Matcher count = SWITCHES.matcher(status); count.find(); ) {
            sum += Long.parseLong(count.group(1));
        }
        switches.put(directory, sum);
    }

    /**
     * What the process has used since its start, or between two calls of {@link #read}.
     *
     * @param switches both kinds: the thread had to wait, or had its turn taken away
     */
    public record Reading(long cpuNanos, long switches) {
        static final Reading NONE = new Reading(0, 0);

        Reading plus(Reading other) {
            return new Reading(cpuNanos + other.cpuNanos, switches + other.switches);
        }

        Reading minus(Reading other) {
            return new Reading(cpuNanos - other.cpuNanos, switches - other.switches);
        }
    }
}
