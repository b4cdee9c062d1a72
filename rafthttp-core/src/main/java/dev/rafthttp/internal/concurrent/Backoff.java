package dev.rafthttp.internal.concurrent;

import java.util.random.RandomGenerator;

/**
 * Exponential backoff with jitter. The ceiling starts at a minimum and doubles after each attempt, up to a maximum.
 * Each delay is a random value between 50% and 100% of the ceiling, so that members do not redial in lockstep. Not
 * thread-safe.
 */
public final class Backoff {
    private final long minNanos;
    private final long maxNanos;
    private final RandomGenerator random;
    private long ceilingNanos;

    /**
     * @param minNanos the initial ceiling
     * @param maxNanos the maximum ceiling
     */
    public Backoff(long minNanos, long maxNanos, RandomGenerator random) {
        this.minNanos = minNanos;
        this.maxNanos = maxNanos;
        this.random = random;
        this.ceilingNanos = minNanos;
    }

    /** Returns the next delay. */
    public long nextNanos() {
        long ceiling = ceilingNanos;
        ceilingNanos = ceiling < maxNanos / 2 ? ceiling * 2 : maxNanos;
        return jitter(ceiling, random);
    }

    public void reset() {
        ceilingNanos = minNanos;
    }

    /** Returns a random duration between {@code nanos / 2} and {@code nanos}. */
    public static long jitter(long nanos, RandomGenerator random) {
        return nanos / 2 + random.nextLong(nanos / 2 + 1);
    }
}
