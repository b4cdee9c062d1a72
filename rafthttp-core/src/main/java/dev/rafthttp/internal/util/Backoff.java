package dev.rafthttp.internal.util;

import java.util.random.RandomGenerator;

/**
 * The pause before the next attempt. Its ceiling doubles from a minimum to a maximum. Each pause is random, between
 * half of the ceiling and the whole, so that members which lost each other at the same time do not all dial at the same
 * time. Used by one thread at a time.
 */
public final class Backoff {
    private final long minNanos;
    private final long maxNanos;
    private final RandomGenerator random;
    private long ceilingNanos;

    /**
     * @param minNanos the ceiling of the first pause, in nanoseconds
     * @param maxNanos the largest ceiling, in nanoseconds
     */
    public Backoff(long minNanos, long maxNanos, RandomGenerator random) {
        this.minNanos = minNanos;
        this.maxNanos = maxNanos;
        this.random = random;
        this.ceilingNanos = minNanos;
    }

    /** The next pause, in nanoseconds. */
    public long nextNanos() {
        long ceiling = ceilingNanos;
        ceilingNanos = ceiling < maxNanos / 2 ? ceiling * 2 : maxNanos;
        return jitter(ceiling, random);
    }

    /** Starts from the minimum again. */
    public void reset() {
        ceilingNanos = minNanos;
    }

    /** A random time between half of {@code nanos} and the whole. */
    public static long jitter(long nanos, RandomGenerator random) {
        return nanos / 2 + random.nextLong(nanos / 2 + 1);
    }
}
