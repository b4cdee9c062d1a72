package dev.rafthttp.internal.peer;

import java.util.concurrent.TimeUnit;

/**
 * Tracks the maximum age of a proxied stream. If two consecutive streams are lost at about the same age, this class
 * assumes a proxy timeout and reduces the maximum age. The reduction is temporary, because the similar ages may be a
 * coincidence or the proxy may be reconfigured. Owned by the peer's mailbox.
 */
final class ProxiedStreamAge {
    /** Proxy timeouts are assumed to be longer than this. */
    private static final long MIN_AGE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * How long a learned maximum age initially stays in effect. The period doubles each time the proxy timeout is
     * detected again, because every detection means that a stream was lost.
     */
    private static final long FIRST_EXPIRY_NANOS = TimeUnit.MINUTES.toNanos(5);

    private static final long MAX_EXPIRY_NANOS = TimeUnit.HOURS.toNanos(24);

    private final long configuredNanos;

    /** The age at which the last stream was lost, or 0 if a later stream has stayed open longer than that. */
    private long lostAgeNanos;

    private long learnedAgeNanos;
    private long learnedAtNanos;

    /** Validity period of the learned maximum age; 0 if none has been learned. */
    private long expiryNanos;

    ProxiedStreamAge(long configuredNanos) {
        this.configuredNanos = configuredNanos;
    }

    /** Returns the maximum age of a stream opened now. */
    long maxNanos(long nowNanos) {
        boolean isLearned = expiryNanos > 0 && nowNanos - learnedAtNanos < expiryNanos;
        return isLearned ? Math.min(configuredNanos, learnedAgeNanos) : configuredNanos;
    }

    /** Records a lost stream, and returns whether it indicates a proxy timeout. */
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

    /** Records a graceful renewal. */
    void renewed(long ageNanos) {
        if (lostAgeNanos > 0 && ageNanos > lostAgeNanos + lostAgeNanos / 10) {
            lostAgeNanos = 0;
            expiryNanos = 0;
        }
    }
}
