package dev.rafthttp.relay.proxy;

import dev.rafthttp.internal.error.Reopening;
import dev.rafthttp.internal.util.Backoff;
import dev.rafthttp.internal.util.Scheduler;
import java.time.Duration;
import java.util.Random;

/** Keeps dialing one stream to another relay, which accepts it only while its member is waiting for it. Thread-safe. */
final class UplinkDialer {
    /** WIRE: etcd redials at this interval. */
    private static final Duration MIN_DELAY = Duration.ofMillis(100);

    /** Members post their messages while they have no stream, so this delay does not interrupt Raft. */
    private static final Duration MAX_DELAY = Duration.ofSeconds(1);

    private final Scheduler scheduler;
    private final Runnable dial;
    private final Backoff backoff = new Backoff(MIN_DELAY.toNanos(), MAX_DELAY.toNanos(), new Random());
    private volatile boolean stopped;

    /** @param dial dials once. A failure, or the end of the stream, must be reported to {@link #redial} */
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
        if (cause instanceof Reopening) {
            dial();
        } else {
            scheduler.schedule(this::dial, nextDelayNanos());
        }
    }

    private synchronized long nextDelayNanos() {
        return backoff.nextNanos();
    }

    /** Call when the source opens. An open uplink is not enough: it is closed again if the local member is down. */
    synchronized void resetBackoff() {
        backoff.reset();
    }

    void stop() {
        stopped = true;
    }
}
