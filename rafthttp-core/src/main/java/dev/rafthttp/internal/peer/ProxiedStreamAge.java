package dev.rafthttp.internal.peer;

import java.util.concurrent.TimeUnit;

/**
 * The age before which a stream through a proxy is renewed. Two streams that are lost at the same age suggest a limit
 * of the proxy, below the configured age. That may be chance, and the limit may be raised, so what was learned expires.
 * Belongs to the peer's mailbox.
 */
final class ProxiedStreamAge {
    /** No proxy ends requests sooner. */
    private static final long MIN_AGE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Finding that a limit still applies costs a stream, so each confirmation doubles the time until the next. */
    private static final long FIRST_EXPIRY_NANOS = TimeUnit.MINUTES.toNanos(5);

    private static final long MAX_EXPIRY_NANOS = TimeUnit.HOURS.toNanos(24);

    private final long configuredNanos;

    /** The age at which the last stream was lost; 0 if a stream has outlived that since. */
    private long lostAgeNanos;

    private long learnedAgeNanos;
    private long learnedAtNanos;

    /** For how long the learned age applies; 0 if there is none. */
    private long expiryNanos;

    ProxiedStreamAge(long configuredNanos) {
        this.configuredNanos = configuredNanos;
    }

    /** The maximum age of a stream that opens now. */
    long maxNanos(long nowNanos) {
        boolean isLearned = expiryNanos > 0 && nowNanos - learnedAtNanos < expiryNanos;
        return isLearned ? Math.min(configuredNanos, learnedAgeNanos) : configuredNanos;
    }

    /** A stream was lost. Returns whether that shows a limit. */
    boolean lost(long ageNanos, long nowNanos) {
        boolean isLimit = ageNanos > MIN_AGE_NANOS && Math.abs(ageNanos - lostAgeNanos) < ageNanos / 10;
        lostAgeNanos = ageNanos;
        if (isLimit) {
            learnedAgeNanos = ageNanos / 4 * 3;
            learnedAtNanos = nowNanos;
            expiryNanos = Math.max(FIRST_EXPIRY_NANOS, Math.min(2 * expiryNanos, MAX_EXPIRY_NANOS));
        }
        return isLimit;
    }

    /** A stream was renewed without a loss. */
    void renewed(long ageNanos) {
        if (lostAgeNanos > 0 && ageNanos > lostAgeNanos + lostAgeNanos / 10) {
            lostAgeNanos = 0;
            expiryNanos = 0;
        }
    }
}
