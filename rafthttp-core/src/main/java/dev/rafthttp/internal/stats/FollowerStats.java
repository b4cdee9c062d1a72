package dev.rafthttp.internal.stats;

import dev.rafthttp.PeerStatus.FollowerStatus;

/**
 * How long it takes to hand MsgApp to the network, per peer; etcd's {@code v2stats.FollowerStats}, in which its encoder
 * records every MsgApp.
 *
 * <p>This project writes messages in batches. Each message of a batch counts with the time that the batch took, from
 * the start of encoding until the operating system had all bytes. Guarded by its own lock, which is taken once per
 * batch.
 */
final class FollowerStats {
    private long currentNanos;
    private long minimumNanos = Long.MAX_VALUE;
    private long maximumNanos;
    private double sum;
    private double sumOfSquares;
    private long successes;
    private long failures;

    synchronized void succeeded(long latencyNanos, int messages) {
        if (messages == 0) {
            return;
        }
        currentNanos = latencyNanos;
        minimumNanos = Math.min(minimumNanos, latencyNanos);
        maximumNanos = Math.max(maximumNanos, latencyNanos);
        sum += (double) latencyNanos * messages;
        sumOfSquares += (double) latencyNanos * latencyNanos * messages;
        successes += messages;
    }

    synchronized void failed(int messages) {
        failures += messages;
    }

    synchronized FollowerStatus status() {
        if (successes == 0) {
            return new FollowerStatus(0, 0, 0, 0, 0, 0, failures);
        }
        double average = sum / successes;
        double variance = Math.max(0, sumOfSquares / successes - average * average);
        return new FollowerStatus(
                currentNanos, average, Math.sqrt(variance), minimumNanos, maximumNanos, successes, failures);
    }
}
