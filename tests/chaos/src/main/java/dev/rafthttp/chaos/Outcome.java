package dev.rafthttp.chaos;

import java.time.Duration;

/**
 * What happened to a cluster during one or more faults.
 *
 * @param faults the number of faults
 * @param acknowledged the number of writes that were acknowledged meanwhile
 * @param refused the number of writes that were refused, or got no response in time; clients must expect these
 * @param lost the number of acknowledged writes that are missing at the end; must be 0
 * @param equal whether all replicas were equal after each fault
 * @param healthyAfter the time from the end of a fault until each member accepted writes and had those of the others;
 *     of several faults, the longest
 * @param longestPause the longest time in which no write through any member was acknowledged
 */
record Outcome(
        int faults,
        long acknowledged,
        long refused,
        long lost,
        boolean equal,
        Duration healthyAfter,
        Duration longestPause) {
    /** The target for {@link #healthyAfter}. */
    static final Duration HEALTHY_WITHIN = Duration.ofSeconds(5);

    /** The outcome before the first fault. */
    static final Outcome NONE = new Outcome(0, 0, 0, 0, true, Duration.ZERO, Duration.ZERO);

    /** The outcome of this and another together. */
    Outcome and(Outcome next) {
        return new Outcome(
                faults + next.faults,
                acknowledged + next.acknowledged,
                refused + next.refused,
                lost + next.lost,
                equal && next.equal,
                max(healthyAfter, next.healthyAfter),
                max(longestPause, next.longestPause));
    }

    /** Whether no acknowledged write is lost, and the replicas are equal. */
    boolean isSafe() {
        return lost == 0 && equal;
    }

    /** Whether the cluster also became healthy in time. */
    boolean isPrompt() {
        return healthyAfter.compareTo(HEALTHY_WITHIN) <= 0;
    }

    private static Duration max(Duration one, Duration other) {
        return one.compareTo(other) > 0 ? one : other;
    }
}
