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
 * Measures the CPU time and context switches of a process. Linux counts context switches per thread and discards the
 * count when the thread exits, so this class retains the last known count of each thread. Switches that occur between
 * the last call to {@link #read} and a thread's exit are not counted.
 */
public final class Usage {
    private static final Pattern SWITCHES = Pattern.compile("(?m)^(?:non)?voluntary_ctxt_switches:\\s*(\\d+)$");

    private final ProcessHandle process;
    private final Path threads;

    /** Last known switch count per thread, including exited threads. */
    private final Map<Path, Long> switches = new HashMap<>();

    public Usage(ProcessHandle process) {
        this(process, Path.of("/proc", String.valueOf(process.pid()), "task"));
    }

    /** @param threads a directory with the layout of {@code /proc/PID/task} */
    Usage(ProcessHandle process, Path threads) {
        this.process = process;
        this.threads = threads;
    }

    /**
     * Samples all threads.
     *
     * @throws IllegalStateException if the process has exited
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
            throw new UncheckedIOException(
                    "cannot read context switch counts from " + threads + " (requires Linux)", e);
        }
        return switches.values().stream().mapToLong(Long::longValue).sum();
    }

    private void switchesOf(Path directory) {
        String status;
        try {
            status = Files.readString(directory.resolve("status"));
        } catch (IOException ended) {
            // The thread exited after the directory was listed. Keep its last known count.
            return;
        }
        long sum = 0;
        for (Matcher count = SWITCHES.matcher(status); count.find(); ) {
            sum += Long.parseLong(count.group(1));
        }
        switches.put(directory, sum);
    }

    /**
     * Resource use since process start, or between two calls to {@link #read}.
     *
     * @param switches the sum of voluntary and involuntary context switches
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
