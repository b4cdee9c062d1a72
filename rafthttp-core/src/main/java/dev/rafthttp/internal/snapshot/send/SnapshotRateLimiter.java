package dev.rafthttp.internal.snapshot.send;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.internal.concurrent.Clock;
import dev.rafthttp.internal.config.TransportConfig;
import java.util.concurrent.TimeUnit;

/**
 * Limits the combined rate of a transport's outbound snapshots. Each transfer reserves one small piece at a time, so
 * the transfers share the rate, and a stalled one uses none of it. Thread-safe.
 */
public final class SnapshotRateLimiter {
    /** The lowest rate, in bytes per second; see {@code JettyRaftTransport.MIN_SNAPSHOT_RATE}. */
    public static final int MIN_RATE = 32 << 10;

    /** The maximum burst duration. Bursts let a sender make up for a timer that fired late. */
    private static final long BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** Pieces are small, because each one is sent at full link speed and can delay heartbeats on the same link. */
    private static final int PIECES_PER_SECOND = 20;

    /** Beyond this delay, pieces shrink in proportion, so that none of hundreds of transfers waits too long. */
    private static final long LONG_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /**
     * A transfer that would have to wait longer sends one byte after this delay. WIRE: etcd aborts a request whose body
     * stalls for 5 s.
     */
    private static final long MAX_DELAY_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final Clock clock;

    @GuardedBy("this") private long bytesPerSecond;

    /** The time until which bandwidth has been reserved. */
    @GuardedBy("this") private long usedUntilNanos;

    /** The permission to send a number of bytes after a delay. */
    record Permit(int bytes, long delayNanos) {}

    public SnapshotRateLimiter(TransportConfig config, Clock clock) {
        this.clock = clock;
        setRate(config.snapshotRate());
    }

    /** Returns the rate limit in bytes per second, or 0 if unlimited. */
    public synchronized long rate() {
        return bytesPerSecond;
    }

    /** Returns {@code rate} if it is a valid limit, and otherwise throws {@link IllegalArgumentException}. */
    public static long checkRate(long rate) {
        if (rate != 0 && rate < MIN_RATE) {
            throw new IllegalArgumentException("snapshot rate must be 0 (unlimited) or at least " + MIN_RATE
                    + " bytes per second, but is " + rate);
        }
        return rate;
    }

    /** Implements {@code JettyRaftTransport.setSnapshotRate}. */
    public synchronized void setRate(long rate) {
        bytesPerSecond = checkRate(rate);
        usedUntilNanos = clock.nanoTime();
    }

    /** Returns the usual size of a piece, at most {@code wanted}. */
    synchronized int pieceBytes(int wanted) {
        return bytesPerSecond == 0 ? wanted : (int) Math.min(wanted, bytesPerSecond / PIECES_PER_SECOND);
    }

    /** Reserves bandwidth for one piece of at most {@code wanted} bytes. */
    synchronized Permit reserve(int wanted) {
        if (bytesPerSecond == 0) {
            return new Permit(wanted, 0);
        }
        long now = clock.nanoTime();
        long delay = Math.max(usedUntilNanos - now, -BURST_NANOS);
        double scale = (double) LONG_DELAY_NANOS / Math.max(LONG_DELAY_NANOS, delay);
        double share = delay > MAX_DELAY_NANOS ? 1 : Math.ceil(scale * bytesPerSecond / PIECES_PER_SECOND);
        int bytes = (int) Math.min(wanted, share);
        usedUntilNanos = now + delay + (long) (1e9 * bytes / bytesPerSecond);
        return new Permit(bytes, Math.max(0, Math.min(delay, MAX_DELAY_NANOS)));
    }
}
