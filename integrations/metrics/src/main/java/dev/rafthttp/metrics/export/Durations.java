package dev.rafthttp.metrics.export;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/** Counts durations in buckets, each twice as wide as the one before. Guarded by its own lock. */
final class Durations {
    private final double[] upperBounds;
    private final long[] counts;
    private long nanos;

    /** What was counted. */
    static final class Counted {
        static final Counted NONE = new Counted(new double[0], new long[0], 0);

        private final double[] upperBounds;
        private final long[] counts;
        private final double seconds;

        private Counted(double[] upperBounds, long[] counts, double seconds) {
            this.upperBounds = upperBounds;
            this.counts = counts;
            this.seconds = seconds;
        }

        /** Of the buckets, in seconds. The last is infinite. */
        double[] upperBounds() {
            return upperBounds;
        }

        /** How many durations each bucket has. */
        long[] counts() {
            return counts;
        }

        /** The sum of all durations. */
        double seconds() {
            return seconds;
        }

        /** Both together. The buckets must be the same. */
        Counted plus(Counted other) {
            long[] sums = counts.clone();
            Arrays.setAll(sums, i -> counts[i] + other.counts[i]);
            return new Counted(upperBounds, sums, seconds + other.seconds);
        }

        long count() {
            return Arrays.stream(counts).sum();
        }
    }

    private Durations(double first, int finite) {
        upperBounds = new double[finite + 1];
        Arrays.setAll(upperBounds, i -> i == finite ? Double.POSITIVE_INFINITY : first * (1 << i));
        counts = new long[finite + 1];
    }

    /** For round trips: up to 0.1 ms, and 15 more buckets up to 3.3 s; the buckets of etcd. */
    static Durations ofRoundTrips() {
        return new Durations(0.0001, 16);
    }

    /** For snapshots: up to 0.1 s, and 9 more buckets up to 51 s; the buckets of etcd. */
    static Durations ofSnapshots() {
        return new Durations(0.1, 10);
    }

    void record(long durationNanos) {
        double seconds = seconds(durationNanos);
        int bucket = 0;
        while (seconds > upperBounds[bucket]) {
            bucket++;
        }
        synchronized (this) {
            counts[bucket]++;
            nanos += durationNanos;
        }
    }

    private static double seconds(long nanos) {
        return (double) nanos / TimeUnit.SECONDS.toNanos(1);
    }

    synchronized Counted counted() {
        return new Counted(upperBounds, counts.clone(), seconds(nanos));
    }

    @Override
    public String toString() {
        return counted().count() + " durations";
    }
}
