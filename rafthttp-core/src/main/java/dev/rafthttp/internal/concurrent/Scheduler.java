package dev.rafthttp.internal.concurrent;

/** A clock that can also schedule tasks. Thread-safe. */
public interface Scheduler extends Clock {

    /**
     * Runs a task once on the scheduler's thread. The task must not block, because all tasks share that thread.
     *
     * @param delayNanos the delay; zero or negative to run as soon as possible
     */
    Cancellable schedule(Runnable task, long delayNanos);

    /**
     * Runs a task periodically on the scheduler's thread until it is canceled, even if a run throws.
     *
     * @param delayNanos the delay before the first run
     * @param periodNanos the delay between the end of one run and the start of the next; positive
     */
    Cancellable repeat(Runnable task, long delayNanos, long periodNanos);

    /** A handle for a scheduled task. */
    @FunctionalInterface
    interface Cancellable {
        /** Placeholder for a task that has not been scheduled. */
        Cancellable NONE = () -> {};

        /** Prevents future runs. A run in progress is not interrupted. */
        void cancel();
    }
}
