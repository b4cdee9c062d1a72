package dev.rafthttp.internal.stats;

import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus.LinkStatus;
import dev.rafthttp.internal.config.TransportConfig;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a peer is slow: whether messages to it take much longer than usual, or are lost again and again.
 *
 * <ul>
 *   <li><b>The delay</b> is the median of the last round trips on the slowest lane, plus the median of how long the
 *       oldest queued message waited. Medians ignore what happens once, such as a garbage collection of the peer.
 *   <li><b>The usual delay</b> is the lowest of the last half hour to hour. So a peer that is far away is not slow. A
 *       longer delay becomes usual after an hour.
 *   <li><b>Lost streams</b> count if messages were in doubt at their end.
 * </ul>
 *
 * <p>Any thread. Guarded by its own lock, which is taken a few times per link heartbeat, and never for a message.
 */
final class SlowPeerDetector {
    /** A slow peer is well again below this score. A score that varies around 1 therefore changes nothing. */
    private static final double WELL = 0.5;

    /** There is one round trip per link heartbeat interval. So a longer delay decides after 3.5 s by default. */
    private static final int KEPT = 13;

    /** With a probe every 3 s, a longer delay decides after 9 s. */
    private static final int KEPT_PROBES = 5;

    /** This many lost streams within {@link #LOST_NANOS} make a peer slow. */
    private static final int LOST = 3;

    private static final long LOST_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** Streams that are lost within this time have one cause, such as a restart of the peer, and count as one. */
    private static final long ONE_CAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final long limitNanos;
    private final long intervalNanos;
    private final Measured[] lanes;
    private final Lowest usual;
    private long delay;
    private final long[] lostNanos = new long[LOST];
    private int lost;
    private long evaluatedNanos;
    private @Nullable LinkStatus status;

    /** The last measurements of one lane. */
    private static final class Measured {
        private final DurationWindow roundTrips;
        private final DurationWindow waits = new DurationWindow(KEPT);

        /** The longest time that a message has waited since the last evaluation. */
        private long longestWait;

        Measured(Lane lane) {
            roundTrips = new DurationWindow(lane == Lane.PIPELINE ? KEPT_PROBES : KEPT);
        }
    }

    /** The lowest delay of the last half hour to hour. */
    private static final class Lowest {
        private static final long HALF_NANOS = TimeUnit.MINUTES.toNanos(30);

        private long since;
        private long before = Long.MAX_VALUE;
        private long now = Long.MAX_VALUE;

        Lowest(long nowNanos) {
            since = nowNanos;
        }

        void record(long delay, long nowNanos) {
            if (nowNanos - since >= HALF_NANOS) {
                since = nowNanos;
                before = now;
                now = Long.MAX_VALUE;
            }
            now = Math.min(now, delay);
        }

        /** The lowest delay; 0 before the first. */
        long nanos() {
            long lowest = Math.min(before, now);
            return lowest == Long.MAX_VALUE ? 0 : lowest;
        }
    }

    SlowPeerDetector(TransportConfig config, long nowNanos) {
        this.limitNanos = config.timers().slowDelay().toNanos();
        this.intervalNanos = config.timers().linkHeartbeatInterval().toNanos();
        this.lanes = Stream.of(Lane.values()).map(Measured::new).toArray(Measured[]::new);
        this.usual = new Lowest(nowNanos);
        this.evaluatedNanos = nowNanos;
    }

    /** A link heartbeat or probe got a response. */
    synchronized void roundTrip(Lane lane, long nanos) {
        lanes[lane.ordinal()].roundTrips.record(nanos);
    }

    /** The oldest message in the lane's queue has waited for so long. */
    synchronized void waited(Lane lane, long nanos) {
        Measured measured = lanes[lane.ordinal()];
        measured.longestWait = Math.max(measured.longestWait, nanos);
    }

    /** The lane has lost its stream. What was measured on it says nothing about the next one. */
    synchronized void detached(Lane lane) {
        lanes[lane.ordinal()] = new Measured(lane);
    }

    /** A stream was lost, and nobody knows whether the peer has its last messages. */
    synchronized void lost(long nowNanos) {
        if (lost == 0 || nowNanos - lostNanos[(lost - 1) % LOST] >= ONE_CAUSE_NANOS) {
            lostNanos[lost % LOST] = nowNanos;
            lost++;
        }
    }

    /** Evaluates anew, at most once per link heartbeat interval. Returns the result if the peer became slow or well by it. */
    synchronized Optional<LinkStatus> evaluate(long nowNanos) {
        if (nowNanos - evaluatedNanos < intervalNanos) {
            return Optional.empty();
        }
        evaluatedNanos = nowNanos;
        boolean isMeasured = measure(nowNanos);
        int recentlyLost = recentlyLost(nowNanos);
        if (!isMeasured && recentlyLost == 0) {
            // There is no stream, or it is new. The last evaluation stands.
            return Optional.empty();
        }
        double longer = (double) (delay - usual.nanos()) / limitNanos;
        double score = Math.max(longer, (double) recentlyLost / LOST);
        boolean wasSlow = status != null && status.slow();
        boolean isSlow = score >= (wasSlow ? WELL : 1);
        status = new LinkStatus(isSlow, Math.floor(score * 100) / 100, delay, usual.nanos(), recentlyLost);
        return isSlow == wasSlow ? Optional.empty() : Optional.of(status);
    }

    /** Computes the delay. Returns false if there are too few round trips for it. */
    private boolean measure(long nowNanos) {
        long roundTrip = -1;
        long wait = 0;
        for (Measured lane : lanes) {
            lane.waits.record(lane.longestWait);
            lane.longestWait = 0;
            wait = Math.max(wait, lane.waits.median());
            if (lane.roundTrips.isHalfFull()) {
                roundTrip = Math.max(roundTrip, lane.roundTrips.median());
            }
        }
        if (roundTrip < 0) {
            return false;
        }
        delay = roundTrip + wait;
        usual.record(delay, nowNanos);
        return true;
    }

    private int recentlyLost(long nowNanos) {
        int recent = 0;
        for (int i = 0; i < Math.min(lost, LOST); i++) {
            if (nowNanos - lostNanos[i] < LOST_NANOS) {
                recent++;
            }
        }
        return recent;
    }

    /** The last evaluation; empty before the first. */
    synchronized Optional<LinkStatus> status() {
        return Optional.ofNullable(status);
    }
}
