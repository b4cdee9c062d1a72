package dev.rafthttp.microraft.internal.node;

import java.util.concurrent.Future;

/** A member's monotonic time. Thread-safe. */
public interface Timers {
    long nanoTime();

    /** Runs a task even if all nodes are blocked, unless the returned future is canceled. The task must not block. */
    Future<?> schedule(Runnable task, long delayNanos);
}
