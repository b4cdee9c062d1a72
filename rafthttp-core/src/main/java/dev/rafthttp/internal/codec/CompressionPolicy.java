package dev.rafthttp.internal.codec;

import java.util.concurrent.TimeUnit;

/**
 * Decides which pieces of a stream are compressed. It passes data through that does not shrink, and backs off while the compressor,
 * and not the network, limits the stream. One thread at a time.
 *
 * <p>Only a trial tells which of the two it is. So if compressing has taken most of the time while writes hardly waited, the stream
 * goes uncompressed for as long as that moves clearly more.
 */
public final class CompressionPolicy {
    /** Whether data shrinks is decided by so many bytes, so that a few odd messages decide nothing. */
    private static final int SAMPLE_BYTES = 128 << 10;

    /** The bytes that pass after a sample that did not shrink: twice as many each time. */
    private static final int MIN_SKIP_BYTES = 2 * SAMPLE_BYTES;

    private static final int MAX_SKIP_BYTES = 64 * SAMPLE_BYTES;

    /** However few bytes flow, the next sample begins after this time. */
    private static final long MAX_SKIP_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** No piece takes longer. The rest is a garbage collection or a wait for a processor, after which any trial would win. */
    private static final long MAX_PIECE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /** A trial on a slow link fills the socket's buffer. So the pause after one that failed doubles. */
    private static final long MIN_TRIAL_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(4);

    private static final long MAX_TRIAL_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(4);

    /** For how many periods a trial lasts at most, because the data may have changed. */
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

    /** Bytes per nanosecond in the period before the trial. */
    private double compressedRate;

    /** 0 unless a trial is under way. */
    private int trialPeriodsLeft;

    private long nextTrialNanos;
    private long trialPauseNanos = MIN_TRIAL_PAUSE_NANOS;

    public CompressionPolicy(long nowNanos) {
        periodStartNanos = nowNanos;
        nextTrialNanos = nowNanos;
    }

    /** Whether to compress the next piece. If so, {@link #compressed} is called next. */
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

    /** A piece has been compressed. */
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

    /** The network has taken so long to accept a piece. */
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
