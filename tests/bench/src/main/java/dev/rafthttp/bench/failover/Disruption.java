package dev.rafthttp.bench.failover;

import java.time.Duration;

/**
 * What clients have noticed of a planned restart.
 *
 * @param pause the longest time from a request until it, or a later one to the same member and group, succeeded
 * @param failed the number of requests that were rejected, timed out, or had an unknown outcome
 */
record Disruption(Duration pause, long failed) {
    static final Disruption NONE = new Disruption(Duration.ZERO, 0);

    /** Merges this with what the clients of another member have noticed. */
    Disruption and(Disruption other) {
        return new Disruption(pause.compareTo(other.pause) > 0 ? pause : other.pause, failed + other.failed);
    }
}
