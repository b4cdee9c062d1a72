package dev.rafthttp.internal.snapshot.send;

import dev.rafthttp.internal.concurrent.Scheduler;
import java.util.function.IntConsumer;

/**
 * Schedules the pieces of one request body within the snapshot rate limit, and lets the request's timers exclude the
 * waits. Thread-safe; the body asks for one piece at a time.
 */
public final class Pacer {
    private final Scheduler scheduler;
    private final SnapshotRateLimiter rate;
    private volatile long waitEndNanos;

    public Pacer(Scheduler scheduler, SnapshotRateLimiter rate) {
        this.scheduler = scheduler;
        this.rate = rate;
        waitEndNanos = scheduler.nanoTime();
    }

    /**
     * Waits for the body's turn without blocking.
     *
     * @param write gets the size of the next piece, at most {@code wanted}, on this thread or the timer's
     * @return the length of the wait in nanoseconds, or 0 if {@code write} has been called
     */
    public long next(int wanted, IntConsumer write) {
        SnapshotRateLimiter.Permit permit = rate.reserve(wanted);
        if (permit.delayNanos() == 0) {
            write.accept(permit.bytes());
        } else {
            waitEndNanos = scheduler.nanoTime() + permit.delayNanos();
            scheduler.schedule(() -> write.accept(permit.bytes()), permit.delayNanos());
        }
        return permit.delayNanos();
    }

    /** Returns the time since the last wait ended, or since the body began. Negative during a wait. */
    public long nanosSinceWait() {
        return scheduler.nanoTime() - waitEndNanos;
    }
}
