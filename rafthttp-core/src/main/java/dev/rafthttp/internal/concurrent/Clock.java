package dev.rafthttp.internal.concurrent;

import java.time.Instant;

/** The source of time, abstracted so that tests can control it. Thread-safe. */
public interface Clock {

    /** Returns monotonic time in nanoseconds. Only differences are meaningful. */
    long nanoTime();

    /** Returns the wall-clock time, for display. */
    Instant now();
}
