package dev.rafthttp.chaos;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * The result of running one outage scenario on one cluster.
 *
 * @param violations failures that cannot be explained by machine load
 * @param toleratedLateWrites the number of late writes that were tolerated because they occurred on the control cluster
 * @param suspicions failures that may have been caused by CPU starvation, such as an unexpected election
 * @param healthyAfter the time from healing the fault until all members accepted and replicated writes
 * @param fences the number of fence writes, each of which checks that an abandoned write did not take effect late
 */
record Verdict(
        List<String> violations, int toleratedLateWrites, List<String> suspicions, Duration healthyAfter, int fences) {
    boolean passed() {
        return findings().isEmpty();
    }

    /** Returns whether the scenario must be retried under less load to get a result. */
    boolean isInconclusive() {
        return violations.isEmpty() && !suspicions.isEmpty();
    }

    List<String> findings() {
        return Stream.concat(violations.stream(), suspicions.stream()).toList();
    }

    @Override
    public String toString() {
        if (!passed()) {
            return String.join("; ", findings());
        }
        String result = toleratedLateWrites == 0 ? "passed" : toleratedLateWrites + " late writes";
        return "%s, healthy after %.1f s, %d abandoned writes checked"
                .formatted(result, Table.seconds(healthyAfter), fences);
    }
}
