package dev.rafthttp.cli.verify;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Base class for state that checks can wait on. Writers must either update the state while holding this object's
 * monitor or call {@link #changed} afterward.
 */
abstract class Awaited {
    /** Conditions are also polled, because they may depend on elapsed time. */
    private static final long LOOK_EVERY_MILLIS = 50;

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
    final synchronized boolean await(Duration atMost, BooleanSupplier condition) throws InterruptedException {
        long end = System.nanoTime() + atMost.toNanos();
        while (!condition.getAsBoolean()) {
            long leftMillis = TimeUnit.NANOSECONDS.toMillis(end - System.nanoTime());
            if (leftMillis <= 0) {
                return false;
            }
            wait(Math.min(leftMillis, LOOK_EVERY_MILLIS));
        }
        return true;
    }
}
