package dev.rafthttp.internal.health;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.Dialect;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.stats.DurationWindow;
import java.util.concurrent.TimeUnit;

/**
 * Computes the timeouts for one peer. Each timeout is the configured minimum plus a margin based on measured round-trip
 * times.
 *
 * <p>Reporting a peer as unreachable is cheap, so that timeout is short and is based on the lowest recent round-trip
 * time. It needs no allowance for queueing, which delays acknowledgements but does not widen the gaps between them.
 * Closing a stream leaves messages in doubt, so that timeout is longer and allows for TCP retransmissions, estimated as
 * in RFC 6298.
 *
 * <p>Thread-safe. The lock is acquired only a few times per tick.
 */
public final class FailureDetector {

    /**
     * The number of retransmission timeouts to allow for. With exponential backoff, a TCP segment that is lost three
     * times arrives after 1 + 2 + 4 timeouts.
     */
    private static final int RETRANSMISSION_TIMEOUTS = 7;

    /** The number of round trips in a dial: the TCP handshake, the TLS 1.2 handshake and the request. */
    private static final int ROUND_TRIPS_OF_A_DIAL = 4;

    /**
     * The maximum margin added to a timeout, so that one very slow response cannot make the timeouts arbitrarily long.
     */
    private static final long MAX_MARGIN_NANOS = TimeUnit.SECONDS.toNanos(15);

    private final TransportConfig config;
    private final DurationWindow recent = new DurationWindow(16);

    @GuardedBy("this") private long lowest;

    @GuardedBy("this") private long smoothed;

    @GuardedBy("this") private long variation;

    FailureDetector(TransportConfig config) {
        this.config = config;
    }

    /** Records a round-trip time. The sample must not include time spent waiting behind queued entries. */
    synchronized void measured(long nanos) {
        recent.record(nanos);
        lowest = recent.quantile(0);
        variation = smoothed == 0 ? nanos / 2 : (3 * variation + Math.abs(smoothed - nanos)) / 4;
        smoothed = smoothed == 0 ? nanos : (7 * smoothed + nanos) / 8;
    }

    /** Returns how long the peer may be silent, in nanoseconds, before it is reported as unreachable. */
    public synchronized long reportNanos(Dialect dialect) {
        long floor = config.timers().unreachableTimeout().toNanos();
        // WIRE: the timeout must exceed the normal gap between frames. An idle batched stream is acknowledged only once
        // per link heartbeat interval, and etcd sends a link heartbeat every third of its read timeout.
        long adjusted = dialect == Dialect.PUSH
                ? Math.min(
                        Math.max(
                                floor,
                                2 * config.timers().linkHeartbeatInterval().toNanos()),
                        config.timers().streamTimeout().toNanos())
                : Math.max(floor, config.timers().readTimeout().toNanos() / 100 * 38);
        return adjusted + Math.min(MAX_MARGIN_NANOS, 3 * lowest);
    }

    /** Returns how long the peer may be silent, in nanoseconds, before it counts as inactive. */
    long inactiveNanos(Dialect dialect) {
        long report = reportNanos(dialect);
        // In etcd's dialect, the peer is reported as unreachable after one missed link heartbeat, but is marked
        // inactive only after the second.
        return dialect == Dialect.PUSH
                ? report
                : Math.min(2 * report, config.timers().readTimeout().toNanos() / 10 * 9);
    }

    /** Returns how long a stream or post may be silent, in nanoseconds, before it is closed. */
    public synchronized long closeNanos(long floorNanos) {
        // Limit the effect of outliers, such as a link heartbeat that was delayed while the peer was suspended.
        long timeout = Math.min(smoothed + 4 * variation, 3 * lowest + TimeUnit.SECONDS.toNanos(1));
        return floorNanos + Math.min(MAX_MARGIN_NANOS, RETRANSMISSION_TIMEOUTS * timeout);
    }

    /** Returns the dial timeout in nanoseconds. */
    public synchronized long dialNanos(long floorNanos) {
        return floorNanos + Math.min(MAX_MARGIN_NANOS, ROUND_TRIPS_OF_A_DIAL * smoothed);
    }
}
