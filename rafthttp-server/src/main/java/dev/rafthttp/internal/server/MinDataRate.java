package dev.rafthttp.internal.server;

import dev.rafthttp.AccessLimits;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Enforces a minimum data rate on a request body. Only time spent waiting for data counts, so a slow reader does not
 * penalize the sender. The connection's idle timeout handles a body that stalls completely.
 *
 * <p>Accessed only by the thread that reads the body.
 */
final class MinDataRate {
    private static final long GRACE_NANOS = AccessLimits.BODY_GRACE_PERIOD.toNanos();
    private static final double SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final int minBytesPerSecond;
    private final LongSupplier nanoTime;
    private long waitStartNanos;
    private long waitedNanos;
    private long bytes;

    /** Creates a monitor and starts timing the first wait. */
    MinDataRate(AccessLimits limits, LongSupplier nanoTime) {
        this.minBytesPerSecond = limits.bodyBytesPerSecond();
        this.nanoTime = nanoTime;
        this.waitStartNanos = nanoTime.getAsLong();
    }

    /** Restarts the timer after reading was paused. The paused time does not count toward the data rate. */
    void resume() {
        waitStartNanos = nanoTime.getAsLong();
    }

    /**
     * Records received bytes and starts timing the next wait.
     *
     * @throws IOException if the average rate is below the minimum
     */
    void record(int count) throws IOException {
        long now = nanoTime.getAsLong();
        waitedNanos += now - waitStartNanos;
        waitStartNanos = now;
        bytes += count;
        double seconds = (waitedNanos - GRACE_NANOS) / SECOND_NANOS;
        if (bytes < seconds * minBytesPerSecond) {
            throw new IOException("request body is below the minimum data rate: received " + bytes + " bytes in "
                    + TimeUnit.NANOSECONDS.toSeconds(waitedNanos) + " s (minimum " + minBytesPerSecond
                    + " bytes per second, grace period " + AccessLimits.BODY_GRACE_PERIOD.toSeconds() + " s)");
        }
    }
}
