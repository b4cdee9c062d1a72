package dev.rafthttp.bench.measure;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Repeats measurements during which the host of this virtual machine withheld the CPU, which Linux counts as steal
 * time. Not thread-safe.
 */
public final class Host {
    /** A measurement is <em>disturbed</em> if more than this percentage of the CPU time was withheld. */
    public static final int MAX_STEAL_PERCENT = 5;

    private static final int MAX_ATTEMPTS = 3;

    /** The time for all repeats together, so that a host that is always busy does not triple a report's duration. */
    private static final Duration REPEAT_BUDGET = Duration.ofMinutes(15);

    private static final Path STAT = Path.of("/proc/stat");

    /** The number of counters up to steal time. The later ones repeat time that is already counted. */
    private static final int COUNTERS = 8;

    private final Path stat;
    private final PrintWriter progress;
    private long repeatNanosLeft;

    /** A measurement that can be repeated. */
    @FunctionalInterface
    public interface Measurement<T> {
        T run() throws IOException, InterruptedException;
    }

    private record Attempt<T>(T result, double stealPercent) {}

    public Host(PrintWriter progress) {
        this(STAT, REPEAT_BUDGET, progress);
    }

    Host(Path stat, Duration repeatBudget, PrintWriter progress) {
        this.stat = stat;
        this.repeatNanosLeft = repeatBudget.toNanos();
        this.progress = progress;
    }

    /** Returns the result of the least disturbed attempt, and records its steal time in a column of the table. */
    public <T> T measure(Table table, String column, Measurement<T> measurement)
            throws IOException, InterruptedException {
        Attempt<T> best = attempt(measurement);
        for (int i = 1; i < MAX_ATTEMPTS && best.stealPercent() > MAX_STEAL_PERCENT && repeatNanosLeft > 0; i++) {
            progress.println(
                    Lines.format("%s: the host withheld %.1f %% of the CPU; repeating", column, best.stealPercent()));
            long start = System.nanoTime();
            Attempt<T> next = attempt(measurement);
            repeatNanosLeft -= System.nanoTime() - start;
            if (next.stealPercent() < best.stealPercent()) {
                best = next;
            }
        }
        table.add(Table.STEAL, column, best.stealPercent());
        return best.result();
    }

    private <T> Attempt<T> attempt(Measurement<T> measurement) throws IOException, InterruptedException {
        long[] before = counters();
        T result = measurement.run();
        long[] after = counters();
        long total = LongStream.of(after).sum() - LongStream.of(before).sum();
        long steal = after[COUNTERS - 1] - before[COUNTERS - 1];
        return new Attempt<>(result, 100.0 * steal / Math.max(1, total));
    }

    /** Returns the ticks that all cores have spent in each state, or zeros on systems other than Linux. */
    private long[] counters() throws IOException {
        if (!Files.exists(stat)) {
            return new long[COUNTERS];
        }
        return Stream.of(Files.readString(stat).split("\\s+"))
                .skip(1)
                .limit(COUNTERS)
                .mapToLong(Long::parseLong)
                .toArray();
    }
}
