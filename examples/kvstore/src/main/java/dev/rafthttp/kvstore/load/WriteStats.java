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

/** The counts of the writers. Thread-safe. */
public final class WriteStats {
    /** 1 ns to 10 minutes at 3 digits; longer waits count as 10 minutes. */
    private static final long HIGHEST_NANOS = TimeUnit.MINUTES.toNanos(10);

    private static final int DIGITS = 3;
    /** A bug that affects every write needs no more examples. */
    private static final int VIOLATIONS_KEPT = 5;

    private final LongAdder acknowledged = new LongAdder();
    private final LongAdder retries = new LongAdder();
    private final LongAdder violationCount = new LongAdder();
    private final Queue<String> violations = new ConcurrentLinkedQueue<>();
    private final Recorder latencies = new Recorder(HIGHEST_NANOS, DIGITS);
    private final CompletableFuture<Long> firstAfterFailover = new CompletableFuture<>();
    private volatile boolean leaderKilled;

    /** Counts a write that was acknowledged at {@code now}, and how long it took from its first attempt. */
    void acknowledged(long startNanos, long now) {
        acknowledged.increment();
        latencies.recordValue(Math.min(now - startNanos, HIGHEST_NANOS));
        if (leaderKilled && !firstAfterFailover.isDone()) {
            firstAfterFailover.complete(now);
        }
    }

    /** Counts an attempt that failed and will be repeated. */
    void retried() {
        retries.increment();
    }

    /** Records that the store lost or changed an acknowledged write. */
    void violated(String what) {
        violationCount.increment();
        if (violationCount.sum() <= VIOLATIONS_KEPT) {
            violations.add(what);
        }
    }

    /** The leader has been killed. The next acknowledgement comes from a new leader. */
    public void leaderKilled() {
        leaderKilled = true;
    }

    /** Completed with the time at which the first write after {@link #leaderKilled} was acknowledged. */
    public CompletableFuture<Long> firstAfterFailover() {
        return firstAfterFailover;
    }

    public long acknowledgedCount() {
        return acknowledged.sum();
    }

    public long retryCount() {
        return retries.sum();
    }

    /** What {@link #violated} recorded: the first few, and the number of the others. */
    public List<String> violations() {
        List<String> told = new ArrayList<>(violations);
        long untold = violationCount.sum() - told.size();
        if (untold > 0) {
            told.add("and " + untold + " times more");
        }
        return told;
    }

    /** The latencies of all writes so far, in nanoseconds. To be called once, at the end. */
    public Histogram latencies() {
        return latencies.getIntervalHistogram();
    }
}
