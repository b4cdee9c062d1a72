package dev.rafthttp.internal.jetty;

import dev.rafthttp.AccessLimits;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Notices that a posted body arrives too slowly. Only the time counts during which the reader waited for bytes, so that a
 * slow reader does not harm the sender. A body that brings no byte at all ends by the idle timeout of its connection.
 *
 * <p>Belongs to the thread that reads the body.
 */
public final class MinDataRate {
    private static final long GRACE_NANOS = AccessLimits.BODY_GRACE_PERIOD.toNanos();
    private static final double SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final int leastPerSecond;
    private final LongSupplier nanoTime;
    private long waitsSince;
    private long waitedNanos;
    private long bytes;

    /** The reader begins to wait. */
    public MinDataRate(AccessLimits limits, LongSupplier nanoTime) {
        this.leastPerSecond = limits.bodyBytesPerSecond();
        this.nanoTime = nanoTime;
        this.waitsSince = nanoTime.getAsLong();
    }

    /** The reader begins to wait again, after a pause that does not count. */
    public void waits() {
        waitsSince = nanoTime.getAsLong();
    }

    /**
     * Bytes have arrived, and the reader waits for more.
     *
     * @throws IOException if the body has brought too few bytes for the time that the reader has waited
     */
    public void arrived(int more) throws IOException {
        long now = nanoTime.getAsLong();
        waitedNanos += now - waitsSince;
        waitsSince = now;
        bytes += more;
        double seconds = (waitedNanos - GRACE_NANOS) / SECOND_NANOS;
        if (bytes < seconds * leastPerSecond) {
            throw new IOException("the body brought " + bytes + " bytes in "
                    + TimeUnit.NANOSECONDS.toSeconds(waitedNanos) + " s: expected at least " + leastPerSecond
                    + " bytes per second after " + AccessLimits.BODY_GRACE_PERIOD.toSeconds() + " s");
        }
    }
}
