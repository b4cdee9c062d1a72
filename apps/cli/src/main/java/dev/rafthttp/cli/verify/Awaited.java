package dev.rafthttp.cli.verify;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Base class for state that checks can wait on. Writers must either update the state while holding this object's
 * monitor or call {@link #changed} afterward.
 */
abstract class Awaited {
    /** Interval at which conditions are rechecked. Polling is needed because a condition may depend on elapsed time. */
    private static final long POLL_INTERVAL_MILLIS = 50;

    /** Wakes all waiting threads. */
    final synchronized void changed() {
        notifyAll();
    }

    /**
     * Waits until a condition is true or the timeout expires.
     *
     * @param condition evaluated while holding this object's monitor
     * @return false if the wait timed out
     */
    final synchronized boolean await(Duration timeout, BooleanSupplier condition) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!condition.getAsBoolean()) {
            long remainingMillis = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
            if (remainingMillis <= 0) {
                return false;
            }
            wait(Math.min(remainingMillis, POLL_INTERVAL_MILLIS));
        }
        return true;
    }
}
