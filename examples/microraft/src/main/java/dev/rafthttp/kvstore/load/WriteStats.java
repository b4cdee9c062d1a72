package dev.rafthttp.kvstore.load;

import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/** Statistics shared by all writers. Thread-safe. */
public final class WriteStats {
    /** The histogram's upper bound. Longer latencies are clamped to it. */
    private static final long HIGHEST_NANOS = TimeUnit.MINUTES.toNanos(10);

    private static final int DIGITS = 3;
    /** The maximum number of violations to record, so that a bug that affects every write does not flood the output. */
    private static final int MAX_VIOLATIONS = 5;

    private final LongAdder acknowledged = new LongAdder();
    private final LongAdder retries = new LongAdder();
    private final LongAdder violationCount = new LongAdder();
    private final Queue<String> violations = new ConcurrentLinkedQueue<>();
    private final Recorder latencies = new Recorder(HIGHEST_NANOS, DIGITS);
    private final CompletableFuture<Long> firstAfterFailover = new CompletableFuture<>();
    private volatile boolean leaderKilled;

    /** Records an acknowledged write and its latency since the first attempt. */
    void acknowledged(long startNanos, long now) {
        acknowledged.increment();
        latencies.recordValue(Math.min(now - startNanos, HIGHEST_NANOS));
        if (leaderKilled && !firstAfterFailover.isDone()) {
            firstAfterFailover.complete(now);
        }
    }

    /** Records a failed attempt that will be retried. */
    void retried() {
        retries.increment();
    }

    /** Records that the store lost or changed an acknowledged write. */
    void violated(String description) {
        violationCount.increment();
        if (violationCount.sum() <= MAX_VIOLATIONS) {
            violations.add(description);
        }
    }

    /**
     * Records that the leader was killed. The next acknowledged write is treated as the first one after the failover.
     */
    public void leaderKilled() {
        leaderKilled = true;
    }

    /**
     * Returns a future that completes with the time at which the first write is acknowledged after {@link
     * #leaderKilled} is called.
     */
    public CompletableFuture<Long> firstAfterFailover() {
        return firstAfterFailover;
    }

    public long acknowledgedCount() {
        return acknowledged.sum();
    }

    public long retryCount() {
        return retries.sum();
    }

    /** Returns the first few violations, followed by a count of the rest. */
    public List<String> violations() {
        List<String> result = new ArrayList<>(violations);
        long omitted = violationCount.sum() - result.size();
        if (omitted > 0) {
            result.add("and " + omitted + " more");
        }
        return result;
    }

    /** Returns the write latencies in nanoseconds. Call only once, at the end of the run. */
    public Histogram latencies() {
        return latencies.getIntervalHistogram();
    }
}
