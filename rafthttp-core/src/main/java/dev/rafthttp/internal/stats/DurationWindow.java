package dev.rafthttp.internal.stats;

import java.util.Arrays;

/** Keeps the last few durations, to compute quantiles. Guarded by its own lock, taken once per duration. */
final class DurationWindow {
    private final long[] nanos;
    private long recorded;

    /** @param kept how many durations are kept */
    DurationWindow(int kept) {
        nanos = new long[kept];
    }

    synchronized void record(long duration) {
        nanos[(int) (recorded++ % nanos.length)] = duration;
    }

    /** Whether at least half as many durations have been recorded as are kept. */
    synchronized boolean isHalfFull() {
        return recorded * 2 >= nanos.length;
    }

    /** The median, in nanoseconds; 0 without any duration. */
    long median() {
        return quantile(0.5);
    }

    /** The duration that the given part (0 to 1) of them does not exceed, in nanoseconds; 0 without any duration. */
    synchronized long quantile(double part) {
        int count = (int) Math.min(recorded, nanos.length);
        if (count == 0) {
            return 0;
        }
        long[] sorted = Arrays.copyOf(nanos, count);
        Arrays.sort(sorted);
        return sorted[(int) Math.min(count - 1, Math.floor(part * count))];
    }
}
