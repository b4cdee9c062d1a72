package dev.rafthttp.kvstore.command;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * A one-shot signal that stops a command by aborting any wait in progress. It is triggered when the user stops the
 * process or a member encounters a fatal error. Thread-safe.
 */
public final class StopSignal {
    /** The polling interval. It is short enough to have a negligible effect on the durations that the demo measures. */
    private static final long POLL_MILLIS = 5;

    private final CountDownLatch stopped = new CountDownLatch(1);

    /** Thrown when a wait is aborted by the signal. */
    public static final class StoppedException extends Exception {
        private StoppedException() {
            super("wait aborted by the stop signal");
        }
    }

    /** Aborts all current and future waits. */
    public void raise() {
        stopped.countDown();
    }

    /** Waits until the signal is triggered or the thread is interrupted. */
    public void await() {
        try {
            stopped.await();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Waits until a condition holds.
     *
     * @return false if the time limit elapsed first
     * @throws StoppedException if the signal is triggered first
     */
    public boolean await(BooleanSupplier condition, Duration limit) throws StoppedException {
        long start = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - start > limit.toNanos()) {
                return false;
            }
            pause();
        }
        return true;
    }

    /** Waits until {@link System#nanoTime} reaches the given value. */
    public void awaitTime(long nanoTime) throws StoppedException {
        while (System.nanoTime() - nanoTime < 0) {
            pause();
        }
    }

    private void pause() throws StoppedException {
        try {
            if (stopped.await(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
                throw new StoppedException();
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new StoppedException();
        }
    }
}
