package dev.rafthttp.peer;

/**
 * Distinguishes a pause of this process from a silence of the peer. This process may pause because of a garbage
 * collection, or because the machine was suspended or busy. Afterwards, bytes wait in the socket that no thread has
 * read yet, but the clock says that nothing came for a long time. So a late tick does not close silent streams. The
 * next tick may, because the readers had time to read.
 *
 * <p>Used only by the scheduler's thread.
 */
final class TickLateness {
    /**
     * After this many late ticks in a row, streams are closed all the same. Otherwise a slow machine would keep dead
     * streams for ever.
     */
    private static final int MOST_LATE_TICKS = 10;

    private final long periodNanos;
    private long dueNanos;
    private int lateTicks;

    /** @param nowNanos the time at which the first tick is scheduled. The tick is due one period later */
    TickLateness(long nowNanos, long periodNanos) {
        this.periodNanos = periodNanos;
        this.dueNanos = nowNanos + periodNanos;
    }

    /**
     * Records a tick. The next one is due one period later.
     *
     * @return whether this tick may close silent streams
     */
    boolean mayCut(long nowNanos) {
        boolean isLate = nowNanos - dueNanos > periodNanos;
        dueNanos = nowNanos + periodNanos;
        lateTicks = isLate ? lateTicks + 1 : 0;
        return !isLate || lateTicks > MOST_LATE_TICKS;
    }
}
