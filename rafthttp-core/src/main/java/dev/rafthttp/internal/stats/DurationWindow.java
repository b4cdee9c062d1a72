package dev.rafthttp.internal.stats;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.Arrays;

/** Computes quantiles over the most recent durations. Thread-safe. */
public final class DurationWindow {
    @GuardedBy("this") private final long[] nanos;

    @GuardedBy("this") private long recorded;

    /** @param kept the window size */
    public DurationWindow(int kept) {
        nanos = new long[kept];
    }

    public synchronized void record(long duration) {
        nanos[(int) (recorded++ % nanos.length)] = duration;
    }

    /** Returns a quantile (0 to 1) in nanoseconds, or 0 if the window is empty. */
    public synchronized long quantile(double part) {
        int count = (int) Math.min(recorded, nanos.length);
        if (count == 0) {
            return 0;
        }
        long[] sorted = Arrays.copyOf(nanos, count);
        Arrays.sort(sorted);
        return sorted[(int) Math.min(count - 1, Math.floor(part * count))];
    }
}
