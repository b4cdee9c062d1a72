package dev.rafthttp.internal.config;

import java.time.Duration;

/**
 * The timeouts and intervals of a transport. Users set the first five; {@link #of} derives the others.
 *
 * @param unreachableTimeout how long a peer may be silent before it is reported as unreachable
 * @param streamTimeout how long a push stream may be silent before it is closed
 * @param snapshotTimeout how long a snapshot may make no progress before it fails
 * @param proxiedStreamAge the maximum age of a push stream that passes through an HTTP proxy
 * @param closeTimeout the time limit for closing the transport
 * @param dialTimeout the time limit for connecting and having a stream accepted
 * @param readTimeout how long a post, or a stream in etcd's dialect, may be silent before it fails
 * @param linkHeartbeatInterval the interval between link heartbeats on a push stream
 * @param ackInterval the maximum interval between acknowledgements on a busy stream
 * @param ackIdleInterval the maximum interval between acknowledgements on an idle stream
 * @param probeInterval the interval between probes of a peer
 * @param redial the delays between dials
 */
public record Timers(
        Duration unreachableTimeout,
        Duration streamTimeout,
        Duration snapshotTimeout,
        Duration proxiedStreamAge,
        Duration closeTimeout,
        Duration dialTimeout,
        Duration readTimeout,
        Duration linkHeartbeatInterval,
        Duration ackInterval,
        Duration ackIdleInterval,
        Duration probeInterval,
        Redial redial) {

    public static final Duration DEFAULT_UNREACHABLE_TIMEOUT = Duration.ofMillis(1500);
    public static final Duration DEFAULT_SNAPSHOT_TIMEOUT = Duration.ofSeconds(30);
    public static final Duration DEFAULT_PROXIED_STREAM_AGE = Duration.ofSeconds(25);
    public static final Duration DEFAULT_CLOSE_TIMEOUT = Duration.ofSeconds(5);

    /**
     * WIRE: etcd's {@code ConnReadTimeout}. Both ends derive their link heartbeat interval from this value, so they
     * must agree on it.
     */
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(5);

    private static final Duration PROBE_INTERVAL = Duration.ofSeconds(3);
    private static final int TICKS_PER_INTERVAL = 5;

    /**
     * Delays between dials.
     *
     * @param min initial delay of a push stream's jittered exponential backoff
     * @param max maximum delay of that backoff
     * @param afterRejection delay after a rejection that is likely to persist, such as a cluster ID mismatch
     * @param hurried maximum delay of a push stream while its messages are being dropped. This is the rate at which
     *     etcd redials, so it is also the minimum delay in etcd's dialect
     */
    public record Redial(Duration min, Duration max, Duration afterRejection, Duration hurried) {
        static final Redial DEFAULT =
                new Redial(Duration.ofMillis(50), Duration.ofSeconds(1), Duration.ofSeconds(5), Duration.ofMillis(100));
    }

    /** Returns the default stream timeout: 5 s, scaled up if the unreachable timeout exceeds its default. */
    public static Duration defaultStreamTimeout(Duration unreachableTimeout) {
        return atLeastDefault(unreachableTimeout).multipliedBy(10).dividedBy(3);
    }

    /**
     * Creates the timers from the user's timeouts. The intervals are chosen so that at least three link heartbeats or
     * acknowledgements are sent before the unreachable timeout or the stream timeout expires.
     */
    public static Timers of(
            Duration unreachableTimeout,
            Duration streamTimeout,
            Duration snapshotTimeout,
            Duration proxiedStreamAge,
            Duration closeTimeout) {
        // Cap the interval at its default value, because the peer may be using the default timeouts.
        Duration heartbeatInterval = min(min(unreachableTimeout, streamTimeout), DEFAULT_UNREACHABLE_TIMEOUT)
                .dividedBy(3);
        Duration dialTimeout =
                atLeastDefault(unreachableTimeout).multipliedBy(2).dividedBy(3);
        Duration ackInterval = heartbeatInterval.dividedBy(5);
        return new Timers(
                unreachableTimeout,
                streamTimeout,
                snapshotTimeout,
                proxiedStreamAge,
                closeTimeout,
                dialTimeout,
                READ_TIMEOUT,
                heartbeatInterval,
                ackInterval,
                heartbeatInterval,
                PROBE_INTERVAL,
                Redial.DEFAULT);
    }

    /**
     * Returns the idle time after which a remote may expire. The default of 30 s is long enough for several elections.
     */
    public Duration remoteIdleTime() {
        return streamTimeout.multipliedBy(6);
    }

    /** Returns the period of a peer's timer, which bounds how late a link heartbeat, acknowledgement or timeout is. */
    public Duration tickPeriod() {
        return min(min(linkHeartbeatInterval, readTimeout).dividedBy(TICKS_PER_INTERVAL), ackInterval);
    }

    private static Duration atLeastDefault(Duration unreachableTimeout) {
        return unreachableTimeout.compareTo(DEFAULT_UNREACHABLE_TIMEOUT) > 0
                ? unreachableTimeout
                : DEFAULT_UNREACHABLE_TIMEOUT;
    }

    private static Duration min(Duration a, Duration b) {
        return a.compareTo(b) < 0 ? a : b;
    }
}
