package dev.rafthttp.internal.memory;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Measures the duration of memory pressure. Thread-safe. */
final class Pressure {
    /**
     * A period of memory pressure is considered over once no shortage has occurred for this long. This is much longer
     * than Raft takes to resend dropped entries.
     */
    private static final long MAX_GAP_NANOS = TimeUnit.SECONDS.toNanos(5);

    @GuardedBy("this") private boolean recorded;

    @GuardedBy("this") private long firstNanos;

    @GuardedBy("this") private long lastNanos;

    synchronized void record(long nowNanos) {
        if (!isOngoing(nowNanos)) {
            firstNanos = nowNanos;
        }
        lastNanos = nowNanos;
        recorded = true;
    }

    synchronized Duration duration(long nowNanos) {
        return Duration.ofNanos(isOngoing(nowNanos) ? Math.max(0, lastNanos - firstNanos) : 0);
    }

    @GuardedBy("this") private boolean isOngoing(long nowNanos) {
        return recorded && nowNanos - lastNanos <= MAX_GAP_NANOS;
    }
}
