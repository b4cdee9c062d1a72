package dev.rafthttp.internal.server.connector;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** A per-sender rate limiter that computes request delays. Allows bursts of {@link #BURST} requests. Thread-safe. */
final class RequestRate {
    /**
     * The burst size. It is large enough for hundreds of members that share an IP address to reconnect without delay
     * after a restart.
     */
    static final int BURST = 1000;

    /**
     * The maximum delay. Without this cap, a flood of abandoned requests could delay later requests from the same
     * address for hours.
     */
    static final long MAX_DELAY_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * The cost of an invalid body, measured in requests. Decoding an invalid body can be a hundred times as expensive
     * as handling a normal request.
     */
    static final int INVALID_BODY_COST = BURST / 10;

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

    /** Records the given number of requests and returns the sender's delay in nanoseconds. */
    synchronized long waitNanos(Object sender, int requests, long now) {
        long used = consume(sender, requests, now);
        return Math.min(Math.max(0, used - BURST * intervalNanos), MAX_DELAY_NANOS);
    }

    /** Charges a sender for an invalid body, and returns whether it now exceeds the limit. */
    synchronized boolean penalize(Object sender, long now) {
        return consume(sender, INVALID_BODY_COST, now) > BURST * intervalNanos;
    }

    private long consume(Object sender, int requests, long now) {
        long used = Math.max(0, usedUntil.getOrDefault(sender, now) - now) + requests * intervalNanos;
        usedUntil.put(sender, now + Math.min(used, BURST * intervalNanos + MAX_DELAY_NANOS));
        return used;
    }

    /** Evicts senders whose allowance is fully replenished. */
    synchronized void evictIdle(long now) {
        usedUntil.values().removeIf(until -> until - now <= 0);
    }

    @Override
    public synchronized String toString() {
        return "RequestRate[senders=" + usedUntil.size() + ", intervalNanos=" + intervalNanos + "]";
    }
}
