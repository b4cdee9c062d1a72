package dev.rafthttp.internal.server.connector;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Says how long each sender's next request has to wait, so that on average it sends no more per second than allowed. After
 * a pause, {@link #IN_A_ROW} requests may come at once.
 *
 * <p>Any thread. Guarded by its own lock.
 */
final class RequestRate {
    /** After a restart, hundreds of members at one address may dial at the same moment, and no dial should wait. */
    static final int IN_A_ROW = 1000;

    /**
     * No request waits longer. Otherwise an unauthenticated client who gives up each connection at once could let all later requests from
     * its address wait for hours.
     */
    static final long MOST_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * A body that no member sends counts as so many requests. To decode it may have taken a hundred times the work of a usual
     * request, and nobody needs a response to it soon.
     */
    static final int UNUSABLE = IN_A_ROW / 10;

    private final long intervalNanos;

    /** Until when each sender has used up its share. Senders that have used less than their share may be absent. */
    private final Map<Object, Long> usedUntil = new HashMap<>();

    /** @param perSecond 0 for no limit */
    RequestRate(int perSecond) {
        intervalNanos = perSecond == 0 ? 0 : TimeUnit.SECONDS.toNanos(1) / perSecond;
    }

    boolean isLimited() {
        return intervalNanos > 0;
    }

    /** Counts so many requests, possibly none. Returns how long the sender has to wait; 0 if it does not. */
    synchronized long waitNanos(Object sender, int requests, long now) {
        long used = use(sender, requests, now);
        return Math.min(Math.max(0, used - IN_A_ROW * intervalNanos), MOST_NANOS);
    }

    /** The body of a request was unusable. The next requests of its sender wait sooner; returns whether they already must. */
    synchronized boolean unusable(Object sender, long now) {
        return use(sender, UNUSABLE, now) > IN_A_ROW * intervalNanos;
    }

    private long use(Object sender, int requests, long now) {
        long used = Math.max(0, usedUntil.getOrDefault(sender, now) - now) + requests * intervalNanos;
        usedUntil.put(sender, now + Math.min(used, IN_A_ROW * intervalNanos + MOST_NANOS));
        return used;
    }

    /** Forgets the senders that have been silent for long enough. */
    synchronized void forgetSilent(long now) {
        usedUntil.values().removeIf(until -> until - now <= 0);
    }

    @Override
    public synchronized String toString() {
        return usedUntil.size() + " senders, an interval of " + intervalNanos + " ns";
    }
}
