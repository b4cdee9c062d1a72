package dev.rafthttp.chaos;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * The result of injecting one or more faults into a cluster.
 *
 * @param faults the number of faults
 * @param acknowledged the number of acknowledged writes
 * @param lost the number of acknowledged writes missing at the end; must be 0
 * @param reads the number of reads that succeeded, and so were checked
 * @param stale the number of those that returned a wrong value; must be 0
 * @param equal whether the replicas converged after each fault
 * @param healthyAfter the longest time from healing a fault until all members accepted and replicated writes
 * @param longestPause the longest interval without an acknowledged write
 * @param findings explains the first lost write or difference, and the first wrong read
 */
record Outcome(
        int faults,
        long acknowledged,
        long lost,
        long reads,
        long stale,
        boolean equal,
        Duration healthyAfter,
        Duration longestPause,
        List<Finding> findings) {
    /** The target for {@link #healthyAfter}. */
    static final Duration HEALTHY_WITHIN = Duration.ofSeconds(5);

    /** The empty outcome, before any fault. */
    static final Outcome NONE = new Outcome(0, 0, 0, 0, 0, true, Duration.ZERO, Duration.ZERO, List.of());

    /** Merges this outcome with another. */
    Outcome and(Outcome next) {
        return new Outcome(
                faults + next.faults,
                acknowledged + next.acknowledged,
                lost + next.lost,
                reads + next.reads,
                stale + next.stale,
                equal && next.equal,
                max(healthyAfter, next.healthyAfter),
                max(longestPause, next.longestPause),
                Stream.concat(findings.stream(), next.findings.stream()).toList());
    }

    /** Returns whether the replicas converged without a lost write or a wrong read. */
    boolean isSafe() {
        return findings.isEmpty();
    }

    /** Returns whether the cluster recovered within {@link #HEALTHY_WITHIN}. */
    boolean recoveredInTime() {
        return healthyAfter.compareTo(HEALTHY_WITHIN) <= 0;
    }

    private static Duration max(Duration one, Duration other) {
        return one.compareTo(other) > 0 ? one : other;
    }
}
