package dev.rafthttp.chaos;

import java.time.Duration;

/**
 * The result of injecting one or more faults into a cluster.
 *
 * @param faults the number of faults
 * @param acknowledged the number of acknowledged writes
 * @param failed the number of writes that were rejected or timed out, which is normal during a fault
 * @param lost the number of acknowledged writes missing at the end; must be 0
 * @param equal whether the replicas converged after each fault
 * @param healthyAfter the longest time from healing a fault until all members accepted and replicated writes
 * @param longestPause the longest interval without an acknowledged write
 */
record Outcome(
        int faults,
        long acknowledged,
        long failed,
        long lost,
        boolean equal,
        Duration healthyAfter,
        Duration longestPause) {
    /** The target for {@link #healthyAfter}. */
    static final Duration HEALTHY_WITHIN = Duration.ofSeconds(5);

    /** The empty outcome, before any fault. */
    static final Outcome NONE = new Outcome(0, 0, 0, 0, true, Duration.ZERO, Duration.ZERO);

    /** Merges this outcome with another. */
    Outcome and(Outcome next) {
        return new Outcome(
                faults + next.faults,
                acknowledged + next.acknowledged,
                failed + next.failed,
                lost + next.lost,
                equal && next.equal,
                max(healthyAfter, next.healthyAfter),
                max(longestPause, next.longestPause));
    }

    /** Returns whether the replicas converged without losing an acknowledged write. */
    boolean isSafe() {
        return lost == 0 && equal;
    }

    /** Returns whether the cluster recovered within {@link #HEALTHY_WITHIN}. */
    boolean recoveredInTime() {
        return healthyAfter.compareTo(HEALTHY_WITHIN) <= 0;
    }

    private static Duration max(Duration one, Duration other) {
        return one.compareTo(other) > 0 ? one : other;
    }
}
