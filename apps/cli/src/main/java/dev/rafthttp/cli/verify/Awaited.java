package dev.rafthttp.cli.verify;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Something that other threads change while a check waits for it. They change it under its lock, or call {@link #changed}. */
abstract class Awaited {
    /** Conditions may also depend on the time. */
    private static final long LOOK_EVERY_MILLIS = 50;

    /** Wakes up who waits. */
    final synchronized void changed() {
        notifyAll();
    }

    /**
     * Waits for a condition.
     *
     * @param atMost how long it may take
     * @param condition called under the lock
     * @return whether it has come true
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
