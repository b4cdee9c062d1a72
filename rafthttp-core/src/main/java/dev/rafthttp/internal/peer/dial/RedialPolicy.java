package dev.rafthttp.internal.peer.dial;

import dev.rafthttp.Dialect;
import dev.rafthttp.internal.concurrent.Backoff;
import dev.rafthttp.internal.concurrent.Clock;
import dev.rafthttp.internal.config.Timers;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import java.util.Locale;
import java.util.random.RandomGenerator;

/**
 * Decides when a lane without a stream dials next, and how long that dial may take. The peer's mailbox owns the state.
 */
final class RedialPolicy {
    /**
     * Maximum value of the dial timeout multiplier. With the default settings, the dial timeout is at most 4 s, so a
     * peer that has moved is reached at its new address within 5 s.
     */
    private static final int MAX_TIMEOUT_MULTIPLIER = 4;

    /**
     * A hurried dialer pauses at least this many times as long as its last dial took, so that it does not keep a peer
     * busy with TLS handshakes.
     */
    private static final int MIN_PAUSE_PER_DIAL = 4;

    /** The events that set or change the time of the next dial. */
    enum Reason {
        /** The stream has ended gracefully. */
        STREAM_FINISHED,
        STREAM_LOST,
        DIAL_FAILED,
        /** A proxy seems to have blocked the stream, and batches are tried next. */
        BLOCKED_BY_PROXY,
        /** The peer's name leads to another server. The next dial may try another address, or find DNS corrected. */
        WRONG_SERVER,
        /** The rejection is likely to persist, like a cluster ID mismatch. */
        REJECTED,
        MESSAGES_DROPPED,
        PEER_RETURNED,
        /** The peer is back but has not responded at this URL, and it has another. */
        PEER_RETURNED_ELSEWHERE;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', ' ');
        }
    }

    private final Timers timers;
    private final Dialect dialect;
    private final Clock clock;
    private final RandomGenerator random;
    private final Backoff backoff;

    /** When the next dial is due. */
    private long dueNanos;

    /** When the next dial is due if messages are being dropped. */
    private long hurriedNanos;

    private long lastDropNanos;

    /** Doubles when a dial times out. With a fixed timeout, every dial to an overloaded peer could be aborted. */
    private int timeoutMultiplier = 1;

    /** Whether batches are being tried. Their quick failure says nothing about the time that a stream needs. */
    private boolean isFallback;

    RedialPolicy(PeerEnvironment environment, Dialect dialect) {
        this.timers = environment.config().timers();
        this.dialect = dialect;
        this.clock = environment.scheduler();
        this.random = environment.random();
        Timers.Redial limits = timers.redial();
        // In etcd's dialect, never redial faster than etcd does. Jitter can halve the delay, so double the minimum.
        long min = dialect == Dialect.PUSH
                ? limits.min().toNanos()
                : 2 * limits.hurried().toNanos();
        this.backoff = new Backoff(min, Math.max(min, limits.max().toNanos()), random);
        this.lastDropNanos = clock.nanoTime() - limits.max().toNanos();
    }

    /**
     * Records an event, and returns when the next dial is due, on the scheduler's clock.
     *
     * @param elapsedNanos how long the stream or the dial that has ended lasted; otherwise ignored
     */
    long next(Reason reason, long elapsedNanos) {
        long now = clock.nanoTime();
        Timers.Redial limits = timers.redial();
        boolean hasTimedOut = elapsedNanos >= timers.dialTimeout().toNanos();
        int afterFailure = hasTimedOut
                ? Math.min(2 * timeoutMultiplier, MAX_TIMEOUT_MULTIPLIER)
                : isFallback ? timeoutMultiplier : 1;
        if (reason != Reason.MESSAGES_DROPPED) {
            isFallback = reason == Reason.BLOCKED_BY_PROXY;
        }
        switch (reason) {
            case STREAM_FINISHED -> {
                // The peer is known to be alive, and a timeout would drop the queued messages.
                timeoutMultiplier = MAX_TIMEOUT_MULTIPLIER;
                backoff.reset();
                dueAt(now);
            }
            case STREAM_LOST -> {
                timeoutMultiplier = Math.max(1, timeoutMultiplier / 2);
                // Do not reset the backoff if the peer accepts streams and then closes them immediately.
                boolean wasStable = elapsedNanos >= limits.max().toNanos();
                if (wasStable) {
                    backoff.reset();
                }
                // The result of this dial shows whether the peer is down, which an election may be waiting for.
                dueAt(wasStable && dialect == Dialect.PUSH ? now : now + backoff.nextNanos());
            }
            case DIAL_FAILED -> {
                timeoutMultiplier = afterFailure;
                long hurried = Backoff.jitter(limits.hurried().toNanos(), random);
                long delay = backoff.nextNanos();
                dueNanos = now + delay;
                hurriedNanos = now + Math.min(delay, Math.max(hurried, MIN_PAUSE_PER_DIAL * elapsedNanos));
            }
            case BLOCKED_BY_PROXY -> {
                timeoutMultiplier = Math.max(timeoutMultiplier, afterFailure);
                dueAt(now);
            }
            case WRONG_SERVER -> {
                timeoutMultiplier = afterFailure;
                dueAt(now + backoff.nextNanos());
            }
            case REJECTED -> {
                timeoutMultiplier = afterFailure;
                long delay = limits.afterRejection().toNanos();
                dueAt(now + delay + Backoff.jitter(delay, random));
            }
            case MESSAGES_DROPPED -> lastDropNanos = now;
            case PEER_RETURNED, PEER_RETURNED_ELSEWHERE -> {
                timeoutMultiplier = reason == Reason.PEER_RETURNED ? timeoutMultiplier : 1;
                backoff.reset();
                dueAt(now);
            }
        }
        return now - lastDropNanos < limits.max().toNanos() ? hurriedNanos : dueNanos;
    }

    private void dueAt(long nanos) {
        dueNanos = nanos;
        hurriedNanos = nanos;
    }

    int timeoutMultiplier() {
        return timeoutMultiplier;
    }
}
