package dev.rafthttp.metrics.export;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Supplier;

/** A duration histogram with etcd's exponential buckets (factor 2). Thread-safe. */
final class Histogram implements Supplier<Reading> {
    @GuardedBy("this") private final NavigableMap<Double, Long> buckets = new TreeMap<>();

    @GuardedBy("this") private double seconds;

    private Histogram(double firstBound, int finiteBuckets) {
        for (int i = 0; i < finiteBuckets; i++) {
            buckets.put(firstBound * (1 << i), 0L);
        }
        buckets.put(Double.POSITIVE_INFINITY, 0L);
    }

    /** Creates a histogram with buckets from 0.1 ms to 3.3 s. */
    static Histogram ofRoundTrips() {
        return new Histogram(0.0001, 16);
    }

    /** Creates a histogram with buckets from 0.1 s to 51 s. */
    static Histogram ofSnapshots() {
        return new Histogram(0.1, 10);
    }

    synchronized void record(long nanos) {
        double duration = nanos / 1e9;
        buckets.merge(buckets.ceilingKey(duration), 1L, Long::sum);
        seconds += duration;
    }

    @Override
    public synchronized Reading get() {
        return new Reading(seconds, new TreeMap<>(buckets));
    }
}
