package dev.rafthttp.internal.codec;

import java.util.concurrent.TimeUnit;

/**
 * Decides which pieces of a stream to compress. Skips incompressible data, and backs off while the compressor rather
 * than the network is the bottleneck. Not thread-safe.
 *
 * <p>The bottleneck is found by experiment. If most of the time is spent compressing and writes rarely wait for the
 * network, the policy starts a trial with compression disabled. The trial continues as long as throughput is clearly
 * higher than it was with compression.
 */
public final class CompressionPolicy {
    /** Sample size for measuring compressibility. Large enough that a few outliers do not matter. */
    private static final int SAMPLE_BYTES = 128 << 10;

    /**
     * The number of bytes to send uncompressed after an incompressible sample. Doubles with each consecutive
     * incompressible sample.
     */
    private static final int MIN_SKIP_BYTES = 2 * SAMPLE_BYTES;

    private static final int MAX_SKIP_BYTES = 64 * SAMPLE_BYTES;

    /** Maximum time between compressibility samples, regardless of how many bytes have been sent. */
    private static final long MAX_SKIP_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /**
     * Upper bound on the compression time recorded for one piece. Longer times are caused by GC pauses or scheduling
     * delays, and would distort the measurement.
     */
    private static final long MAX_PIECE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /**
     * Initial pause between trials. It doubles after each failed trial, because sending uncompressed data on a slow
     * link fills the socket buffer.
     */
    private static final long MIN_TRIAL_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(4);

    private static final long MAX_TRIAL_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(4);

    /** Maximum length of a trial, in periods. Trials are limited because the compressibility of the data may change. */
    private static final int TRIAL_PERIODS = 30;

    private long sampleIn;
    private long sampleOut;
    private int nextSkipBytes = MIN_SKIP_BYTES;
    private long skipBytes;
    private long skipUntilNanos;

    private long periodStartNanos;
    private long periodBytes;
    private long busyNanos;
    private long waitNanos;

    /** The throughput in the period before the trial, in bytes per nanosecond. */
    private double compressedRate;

    /** The number of periods left in the current trial, or 0 if no trial is in progress. */
    private int trialPeriodsLeft;

    private long nextTrialNanos;
    private long trialPauseNanos = MIN_TRIAL_PAUSE_NANOS;

    public CompressionPolicy(long nowNanos) {
        periodStartNanos = nowNanos;
        nextTrialNanos = nowNanos;
    }

    /** Returns whether to compress the next piece. If true, the caller must then call {@link #compressed}. */
    public boolean compresses(int bytes, long nowNanos) {
        if (nowNanos - periodStartNanos >= PERIOD_NANOS) {
            endPeriod(nowNanos);
        }
        periodBytes += bytes;
        if (skipBytes > 0 && nowNanos - skipUntilNanos < 0) {
            skipBytes -= bytes;
            return false;
        }
        return trialPeriodsLeft == 0;
    }

    /** Records a piece's size before and after compression, and the time spent compressing it. */
    public void compressed(int before, int after, long startNanos, long endNanos) {
        busyNanos += Math.min(endNanos - startNanos, MAX_PIECE_NANOS);
        sampleIn += before;
        sampleOut += after;
        if (sampleIn >= SAMPLE_BYTES) {
            boolean hasShrunk = sampleOut < sampleIn * 0.9;
            skipBytes = hasShrunk ? 0 : nextSkipBytes;
            skipUntilNanos = endNanos + MAX_SKIP_NANOS;
            nextSkipBytes = hasShrunk ? MIN_SKIP_BYTES : Math.min(2 * nextSkipBytes, MAX_SKIP_BYTES);
            sampleIn = 0;
            sampleOut = 0;
        }
    }

    /** Records how long the write of a piece waited for the network. */
    public void waited(long nanos) {
        waitNanos += nanos;
    }

    private void endPeriod(long now) {
        long length = now - periodStartNanos;
        double rate = (double) periodBytes / length;
        if (trialPeriodsLeft > 0) {
            evaluateTrial(rate, now);
        } else if (busyNanos > length / 2 && waitNanos < busyNanos / 4 && now - nextTrialNanos >= 0) {
            compressedRate = rate;
            trialPeriodsLeft = TRIAL_PERIODS;
        }
        periodStartNanos = now;
        periodBytes = 0;
        busyNanos = 0;
        waitNanos = 0;
    }

    private void evaluateTrial(double rate, long now) {
        if (rate < 1.2 * compressedRate) {
            trialPeriodsLeft = 0;
            nextTrialNanos = now + trialPauseNanos;
            trialPauseNanos = Math.min(2 * trialPauseNanos, MAX_TRIAL_PAUSE_NANOS);
        } else if (--trialPeriodsLeft == 0) {
            trialPauseNanos = MIN_TRIAL_PAUSE_NANOS;
        }
    }
}
