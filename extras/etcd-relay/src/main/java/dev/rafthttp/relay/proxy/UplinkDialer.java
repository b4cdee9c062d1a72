package dev.rafthttp.relay.proxy;

import dev.rafthttp.internal.concurrent.Backoff;
import dev.rafthttp.internal.concurrent.Scheduler;
import dev.rafthttp.internal.error.FailureReason;
import java.time.Duration;
import java.util.Random;

/**
 * Dials a stream to another relay and redials it with backoff. The other relay rejects the dial until that relay's
 * local member has requested the stream. Thread-safe.
 */
final class UplinkDialer {
    /** WIRE: etcd redials at this interval. */
    private static final Duration MIN_DELAY = Duration.ofMillis(100);

    /** The maximum redial delay. Members fall back to posts in the meantime, so Raft is not interrupted. */
    private static final Duration MAX_DELAY = Duration.ofSeconds(1);

    private final Scheduler scheduler;
    private final Runnable dial;
    private final Backoff backoff = new Backoff(MIN_DELAY.toNanos(), MAX_DELAY.toNanos(), new Random());
    private volatile boolean stopped;

    /**
     * @param dial makes one dial attempt. {@link #redial} must be called when the attempt fails or the stream closes
     */
    UplinkDialer(Scheduler scheduler, Runnable dial) {
        this.scheduler = scheduler;
        this.dial = dial;
    }

    void dial() {
        if (!stopped) {
            dial.run();
        }
    }

    void redial(Throwable cause) {
        if (FailureReason.GRACEFUL_CLOSE.matches(cause)) {
            dial();
        } else {
            scheduler.schedule(this::dial, nextDelayNanos());
        }
    }

    private synchronized long nextDelayNanos() {
        return backoff.nextNanos();
    }

    /**
     * Resets the backoff. Called when the link's source opens. An open uplink alone does not indicate success, because
     * the uplink closes again if the local member is down.
     */
    synchronized void resetBackoff() {
        backoff.reset();
    }

    void stop() {
        stopped = true;
    }
}
