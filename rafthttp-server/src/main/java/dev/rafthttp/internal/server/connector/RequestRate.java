package dev.rafthttp.internal.server.connector;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** A per-sender rate limiter that computes request delays. Allows bursts of {@link #IN_A_ROW} requests. Thread-safe. */
final class RequestRate {
    /** Large enough for hundreds of members at one address to redial after a restart without delay. */
    static final int IN_A_ROW = 1000;

    /**
     * Caps the delay. Otherwise a client that abandons its requests could delay later ones from its address for hours.
     */
    static final long MOST_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The cost of an invalid body, in requests. Decoding one can take a hundred times the usual work. */
    static final int UNUSABLE = IN_A_ROW / 10;

    private final long intervalNanos;

    /** The time at which each sender's allowance is fully replenished. Idle senders may be absent. */
    private final Map<Object, Long> usedUntil = new HashMap<>();

    /** @param perSecond 0 for no limit */
    RequestRate(int perSecond) {
        intervalNanos = perSecond == 0 ? 0 : TimeUnit.SECONDS.toNanos(1) / perSecond;
    }

    boolean isLimited() {
        return intervalNanos > 0;
    }

    /** Counts zero or more requests and returns the sender's delay in nanoseconds. */
    synchronized long waitNanos(Object sender, int requests, long now) {
        long used = use(sender, requests, now);
        return Math.min(Math.max(0, used - IN_A_ROW * intervalNanos), MOST_NANOS);
    }

    /** Charges a sender for an invalid body, and returns whether it now exceeds the limit. */
    synchronized boolean unusable(Object sender, long now) {
        return use(sender, UNUSABLE, now) > IN_A_ROW * intervalNanos;
    }

    private long use(Object sender, int requests, long now) {
        long used = Math.max(0, usedUntil.getOrDefault(sender, now) - now) + requests * intervalNanos;
        usedUntil.put(sender, now + Math.min(used, IN_A_ROW * intervalNanos + MOST_NANOS));
        return used;
    }

    /** Evicts senders whose allowance is fully replenished. */
    synchronized void forgetSilent(long now) {
        usedUntil.values().removeIf(until -> until - now <= 0);
    }

    @Override
    public synchronized String toString() {
        return usedUntil.size() + " senders, an interval of " + intervalNanos + " ns";
    }
}
