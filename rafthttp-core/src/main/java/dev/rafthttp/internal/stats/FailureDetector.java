package dev.rafthttp.internal.stats;

import dev.rafthttp.Dialect;
import dev.rafthttp.internal.config.TransportConfig;
import java.util.concurrent.TimeUnit;

/**
 * The timeouts towards one peer: their configured floors, plus what the link's measured round trips call for.
 *
 * <p>To tell Raft that a peer is unreachable is cheap, so that comes early, and follows the lowest recent round trip: a queue delays
 * acknowledgements, but leaves no gaps between them. To close a stream puts messages in doubt, so that comes late, and leaves TCP
 * time to retransmit, by its own estimate of RFC 6298.
 *
 * <p>Any thread. Guarded by its own lock, which is taken a few times per tick.
 */
public final class FailureDetector {

    /** A segment that is lost three times arrives after 1 + 2 + 4 retransmission timeouts. */
    private static final int RETRANSMISSION_TIMEOUTS = 7;

    /** TCP, TLS 1.2 and the request. */
    private static final int ROUND_TRIPS_OF_A_DIAL = 4;

    /** So that a peer which once took a minute to respond is not waited for all day. */
    private static final long MAX_MARGIN_NANOS = TimeUnit.SECONDS.toNanos(15);

    private final TransportConfig config;
    private final DurationWindow recent = new DurationWindow(16);
    private long lowest;
    private long smoothed;
    private long variation;

    FailureDetector(TransportConfig config) {
        this.config = config;
    }

    /** Takes a round trip that has not waited behind entries. */
    synchronized void measured(long nanos) {
        recent.record(nanos);
        lowest = recent.quantile(0);
        variation = smoothed == 0 ? nanos / 2 : (3 * variation + Math.abs(smoothed - nanos)) / 4;
        smoothed = smoothed == 0 ? nanos : (7 * smoothed + nanos) / 8;
    }

    /** The silence, in nanoseconds, after which Raft is told that the peer is unreachable. */
    public synchronized long reportNanos(Dialect dialect) {
        long floor = config.timers().unreachableTimeout().toNanos();
        // WIRE: an idle stream of batches is acknowledged once per link heartbeat. etcd writes one every third of its
        // read timeout.
        long adjusted = dialect == Dialect.PUSH
                ? Math.min(
                        Math.max(
                                floor,
                                2 * config.timers().linkHeartbeatInterval().toNanos()),
                        config.timers().streamTimeout().toNanos())
                : Math.max(floor, config.timers().readTimeout().toNanos() / 100 * 38);
        return adjusted + Math.min(MAX_MARGIN_NANOS, 3 * lowest);
    }

    /** The silence, in nanoseconds, after which a stream or post is closed. */
    public synchronized long closeNanos(long floorNanos) {
        // One link heartbeat that has waited for a suspended peer says little about the link.
        long timeout = Math.min(smoothed + 4 * variation, 3 * lowest + TimeUnit.SECONDS.toNanos(1));
        return floorNanos + Math.min(MAX_MARGIN_NANOS, RETRANSMISSION_TIMEOUTS * timeout);
    }

    /** How long a dial may take, in nanoseconds. */
    public synchronized long dialNanos(long floorNanos) {
        return floorNanos + Math.min(MAX_MARGIN_NANOS, ROUND_TRIPS_OF_A_DIAL * smoothed);
    }
}
