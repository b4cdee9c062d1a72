package dev.rafthttp.internal.util;

import java.time.Instant;

/** The time. All code that depends on the time asks this interface, so that tests can control it. Any thread. */
public interface Clock {

    /** A monotonic clock, in nanoseconds. Only differences between two values have a meaning. */
    long nanoTime();

    /** The wall clock, for times that people read. */
    Instant now();
}
