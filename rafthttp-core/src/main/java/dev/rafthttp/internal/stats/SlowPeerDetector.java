package dev.rafthttp.internal.stats;

import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus.LinkStatus;
import dev.rafthttp.internal.config.TransportConfig;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Detects a slow peer: one whose delay is far above its baseline, or whose streams are lost repeatedly.
 *
 * <ul>
 *   <li><b>The delay</b> is the median recent round trip on the slowest lane, plus the median age of the oldest
 *       queued message. Medians ignore isolated events, such as a GC pause on the peer.
 *   <li><b>The baseline</b> is the lowest delay in the last 30 to 60 minutes, so a distant peer is not slow. A higher
 *       delay becomes the baseline within an hour.
 *   <li><b>Lost streams</b> count only if they left messages in doubt.
 * </ul>
 *
 * <p>Thread-safe. The lock is acquired a few times per link heartbeat, and never per message.
 */
final class SlowPeerDetector {
    /**
     * A slow peer is considered recovered when its score falls below this value. The hysteresis prevents flapping when
     * the score is close to 1.
     */
    private static final double RECOVERY_SCORE = 0.5;

    /**
     * The number of samples over which the median is computed. With one sample per link heartbeat, an increased delay
     * is detected after 3.5 s by default.
     */
    private static final int SAMPLES = 13;

    /**
     * The number of probe samples over which the median is computed. With one probe every 3 s, an increased delay is
     * detected after 9 s.
     */
    private static final int PROBE_SAMPLES = 5;

    /** A peer is considered slow if this many streams are lost within {@link #LOSS_WINDOW_NANOS}. */
    private static final int MAX_LOST_STREAMS = 3;

    private static final long LOSS_WINDOW_NANOS = TimeUnit.SECONDS.toNanos(30);

    /**
     * Streams that are lost within this interval are counted as one loss, because they probably have a common cause
     * such as a peer restart.
     */
    private static final long LOSS_MERGE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final long limitNanos;
    private final long intervalNanos;
    private final LaneSamples[] lanes;
    private final Baseline baseline;
    private long delay;
    private final long[] lostNanos = new long[MAX_LOST_STREAMS];
    private int lost;
    private long evaluatedNanos;
    private @Nullable LinkStatus status;

    /** The recent measurements of one lane. */
    private static final class LaneSamples {
        private final DurationWindow roundTrips;
        private final DurationWindow waits = new DurationWindow(SAMPLES);

        /** The longest queueing delay since the last evaluation. */
        private long longestWait;

        LaneSamples(Lane lane) {
            roundTrips = new DurationWindow(lane == Lane.PIPELINE ? PROBE_SAMPLES : SAMPLES);
        }
    }

    /** Tracks the lowest delay in the last 30 to 60 minutes. */
    private static final class Baseline {
        private static final long HALF_NANOS = TimeUnit.MINUTES.toNanos(30);

        private long since;
        private long before = Long.MAX_VALUE;
        private long now = Long.MAX_VALUE;

        Baseline(long nowNanos) {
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

        /** Returns the lowest delay, or 0 if none has been recorded. */
        long nanos() {
            long lowest = Math.min(before, now);
            return lowest == Long.MAX_VALUE ? 0 : lowest;
        }
    }

    SlowPeerDetector(TransportConfig config, long nowNanos) {
        this.limitNanos = config.timers().slowDelay().toNanos();
        this.intervalNanos = config.timers().linkHeartbeatInterval().toNanos();
        this.lanes = Stream.of(Lane.values()).map(LaneSamples::new).toArray(LaneSamples[]::new);
        this.baseline = new Baseline(nowNanos);
        this.evaluatedNanos = nowNanos;
    }

    /** Records the round-trip time of a link heartbeat or probe. */
    synchronized void roundTrip(Lane lane, long nanos) {
        lanes[lane.ordinal()].roundTrips.record(nanos);
    }

    /** Records the age of a lane's oldest queued message. */
    synchronized void waited(Lane lane, long nanos) {
        LaneSamples measured = lanes[lane.ordinal()];
        measured.longestWait = Math.max(measured.longestWait, nanos);
    }

    /** Discards a lane's measurements, which do not apply to its next stream. */
    synchronized void detached(Lane lane) {
        lanes[lane.ordinal()] = new LaneSamples(lane);
    }

    /** Records a stream that was lost with messages in doubt. */
    synchronized void lost(long nowNanos) {
        if (lost == 0 || nowNanos - lostNanos[(lost - 1) % MAX_LOST_STREAMS] >= LOSS_MERGE_NANOS) {
            lostNanos[lost % MAX_LOST_STREAMS] = nowNanos;
            lost++;
        }
    }

    /**
     * Reevaluates the peer, at most once per link heartbeat interval. Returns the new status if the peer has become
     * slow or has recovered.
     */
    synchronized Optional<LinkStatus> evaluate(long nowNanos) {
        if (nowNanos - evaluatedNanos < intervalNanos) {
            return Optional.empty();
        }
        evaluatedNanos = nowNanos;
        boolean isMeasured = measure(nowNanos);
        int recentlyLost = recentlyLost(nowNanos);
        if (!isMeasured && recentlyLost == 0) {
            // There are too few samples, because the stream is closed or has just opened. Keep the previous result.
            return Optional.empty();
        }
        double delayScore = (double) (delay - baseline.nanos()) / limitNanos;
        double score = Math.max(delayScore, (double) recentlyLost / MAX_LOST_STREAMS);
        boolean wasSlow = status != null && status.slow();
        boolean isSlow = score >= (wasSlow ? RECOVERY_SCORE : 1);
        status = new LinkStatus(isSlow, Math.floor(score * 100) / 100, delay, baseline.nanos(), recentlyLost);
        return isSlow == wasSlow ? Optional.empty() : Optional.of(status);
    }

    /** Computes the delay. Returns false if there are too few round-trip samples. */
    private boolean measure(long nowNanos) {
        long roundTrip = -1;
        long wait = 0;
        for (LaneSamples lane : lanes) {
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
        baseline.record(delay, nowNanos);
        return true;
    }

    private int recentlyLost(long nowNanos) {
        int recent = 0;
        for (int i = 0; i < Math.min(lost, MAX_LOST_STREAMS); i++) {
            if (nowNanos - lostNanos[i] < LOSS_WINDOW_NANOS) {
                recent++;
            }
        }
        return recent;
    }

    /** Returns the last result, or empty before the first evaluation. */
    synchronized Optional<LinkStatus> status() {
        return Optional.ofNullable(status);
    }
}
