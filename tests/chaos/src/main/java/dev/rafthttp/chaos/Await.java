package dev.rafthttp.chaos;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Waits until a cluster has reached some state. */
final class Await {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** Each look takes the cores from the members. So a pause may be this fraction of the time that has passed. */
    private static final int PAUSES_PER_WAIT = 30;

    private Await() {}

    /** The state to wait for. A condition that throws counts as false, because a broken cluster answers with errors. */
    @FunctionalInterface
    interface Condition {
        boolean holds() throws Exception;
    }

    /** Thrown if the state was not reached in time. */
    static final class TimedOutException extends Exception {
        TimedOutException(String message) {
            super(message);
        }
    }

    /**
     * Returns as soon as the condition holds.
     *
     * @return how long that took
     * @throws TimedOutException if it does not hold within the patience; the message says how the condition last failed
     */
    static Duration until(String what, Duration patience, Condition condition)
            throws TimedOutException, InterruptedException {
        long start = System.nanoTime();
        String last = "";
        while (true) {
            try {
                if (condition.holds()) {
                    return Duration.ofNanos(System.nanoTime() - start);
                }
            } catch (InterruptedException stop) {
                throw stop;
            } catch (Exception notYet) {
                last = ": " + notYet;
            }
            if (System.nanoTime() - start > patience.toNanos()) {
                throw new TimedOutException("no " + what + " within " + patience.toSeconds() + " s" + last);
            }
            LockSupport.parkNanos(Math.max(POLL_NANOS, (System.nanoTime() - start) / PAUSES_PER_WAIT));
        }
    }
}
