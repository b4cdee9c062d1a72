package dev.rafthttp.internal.util;

/** A clock that also runs tasks later. Any thread. */
public interface Scheduler extends Clock {

    /**
     * Runs a task once, on the scheduler's thread. The task must not block, because all tasks share that thread.
     *
     * @param delayNanos from now, in nanoseconds; 0 or less means at once
     */
    Cancellable schedule(Runnable task, long delayNanos);

    /**
     * Runs a task again and again on the scheduler's thread, until it is cancelled; also after a run has thrown.
     *
     * @param delayNanos from now until the first run, in nanoseconds
     * @param periodNanos from the end of a run until the next, in nanoseconds; 1 or more
     */
    Cancellable repeat(Runnable task, long delayNanos, long periodNanos);

    /** A task that is still to run. */
    @FunctionalInterface
    interface Cancellable {
        /** Stands for a task that has not been scheduled. */
        Cancellable NONE = () -> {};

        /** Keeps the task from running. A run that has begun goes on. */
        void cancel();
    }
}
