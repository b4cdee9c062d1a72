package dev.rafthttp.microraft.internal.node;

import java.time.Clock;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.concurrent.TimeUnit;

/**
 * The wall time at the start, plus the elapsed monotonic time. MicroRaft measures its timeouts with its clock, so a
 * correction of the wall clock would otherwise postpone elections. Immutable.
 */
final class SteadyClock implements InstantSource {
    private final long startMillis = System.currentTimeMillis();
    private final long startNanos;
    private final Timers timers;

    private SteadyClock(Timers timers) {
        this.timers = timers;
        startNanos = timers.nanoTime();
    }

    static Clock of(Timers timers) {
        return new SteadyClock(timers).withZone(ZoneOffset.UTC);
    }

    @Override
    public long millis() {
        return startMillis + TimeUnit.NANOSECONDS.toMillis(timers.nanoTime() - startNanos);
    }

    @Override
    public Instant instant() {
        return Instant.ofEpochMilli(millis());
    }
}
