package dev.rafthttp.internal.peer;

import dev.rafthttp.internal.util.Scheduler;
import dev.rafthttp.internal.util.Scheduler.Cancellable;

/**
 * Ticks the streams of one peer, and leaves out the ticks at which nothing would be due. To wake a thread costs far more than a
 * tick; docs/adr/0038.
 *
 * <p>It also notices when a tick is late, because this process did not run: it was suspended, collected garbage, or waited for a
 * processor. A stream that was silent for that long may be alive, and its bytes may wait in the socket. So a late tick closes no
 * stream. The next tick decides, after the bytes have been read.
 *
 * <p>Ticks run on the scheduler's thread. Any thread may start and close it. Guarded by its own lock, which is not held during
 * a tick.
 */
final class Ticker {
    /**
     * After this many late ticks in a row, streams are closed all the same. Otherwise a slow machine would keep dead
     * streams for ever.
     */
    private static final int MOST_LATE_TICKS = 10;

    private final Scheduler scheduler;
    private final long periodNanos;
    private final long mostPeriods;
    private final Ticked ticked;

    // Guarded by this.
    private Cancellable ticks = Cancellable.NONE;
    private long pauseNanos;
    private long dueNanos;
    private int lateTicks;
    private boolean closed;

    /** What is ticked. */
    @FunctionalInterface
    interface Ticked {
        /**
         * Does what is due.
         *
         * @param mayCut whether this tick may close silent streams
         * @return for how many nanoseconds no tick is needed; 0 or less if the next one is
         */
        long tick(long nowNanos, boolean mayCut);
    }

    /**
     * @param periodNanos the shortest pause between two ticks, 1 or more. Each pause is a multiple of it
     * @param longestPauseNanos no pause is longer, unless the period is
     */
    Ticker(Scheduler scheduler, long periodNanos, long longestPauseNanos, Ticked ticked) {
        this.scheduler = scheduler;
        this.periodNanos = periodNanos;
        this.mostPeriods = Math.max(1, longestPauseNanos / periodNanos);
        this.ticked = ticked;
    }

    /** Begins to tick. To be called once. */
    synchronized void start() {
        repeatEvery(periodNanos);
        dueNanos = scheduler.nanoTime() + pauseNanos;
    }

    private void tick() {
        long now = scheduler.nanoTime();
        long restNanos = 0;
        try {
            restNanos = ticked.tick(now, mayCut(now));
        } finally {
            rest(now, restNanos);
        }
    }

    private synchronized boolean mayCut(long nowNanos) {
        boolean isLate = nowNanos - dueNanos > periodNanos;
        lateTicks = isLate ? lateTicks + 1 : 0;
        return !isLate || lateTicks > MOST_LATE_TICKS;
    }

    private synchronized void rest(long nowNanos, long restNanos) {
        long periods = restNanos <= 0 ? 1 : Math.min(mostPeriods, (restNanos - 1) / periodNanos + 1);
        try {
            repeatEvery(periods * periodNanos);
        } catch (OutOfMemoryError outOfMemory) {
            // The ticks go on with the pause that they have, and the next one tries again.
        }
        dueNanos = nowNanos + pauseNanos;
    }

    private synchronized void repeatEvery(long nanos) {
        if (nanos != pauseNanos && !closed) {
            // The new ticks first, so that the old ones remain if there is no memory.
            Cancellable old = ticks;
            ticks = scheduler.repeat(this::tick, nanos, nanos);
            pauseNanos = nanos;
            old.cancel();
        }
    }

    /** Ends the ticks. One that has begun goes on. */
    synchronized void close() {
        closed = true;
        ticks.cancel();
    }

    @Override
    public synchronized String toString() {
        return closed ? "closed ticker" : "ticker with a pause of " + pauseNanos / 1_000_000 + " ms";
    }
}
