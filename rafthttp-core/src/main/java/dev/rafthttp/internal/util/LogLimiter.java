package dev.rafthttp.internal.util;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/** Allows a few log lines per interval, and tells the next line how many were suppressed. Any thread. */
public final class LogLimiter {
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final LongSupplier nanoClock;
    private final int lines;
    private final AtomicInteger used = new AtomicInteger();
    private final AtomicLong nextNanos;
    private final AtomicLong suppressed = new AtomicLong();

    /**
     * One line per interval.
     *
     * @param nanoClock as {@link System#nanoTime}
     */
    public LogLimiter(LongSupplier nanoClock) {
        this(nanoClock, 1);
    }

    /**
     * @param nanoClock as {@link System#nanoTime}
     * @param lines per interval, 1 or more
     */
    public LogLimiter(LongSupplier nanoClock, int lines) {
        this.nanoClock = nanoClock;
        this.lines = lines;
        this.nextNanos = new AtomicLong(nanoClock.getAsLong());
    }

    /** Returns -1 if the line must not be logged. Otherwise returns how many lines were suppressed before it. */
    public long acquire() {
        long now = nanoClock.getAsLong();
        long next = nextNanos.get();
        if (now - next >= 0 && nextNanos.compareAndSet(next, now + INTERVAL_NANOS)) {
            used.set(1);
            return suppressed.getAndSet(0);
        }
        if (used.get() < lines && used.incrementAndGet() <= lines) {
            return suppressed.getAndSet(0);
        }
        suppressed.incrementAndGet();
        return -1;
    }
}
