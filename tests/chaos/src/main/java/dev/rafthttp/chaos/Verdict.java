package dev.rafthttp.chaos;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * The result of one outage on one cluster.
 *
 * @param violations findings that a busy machine does not explain
 * @param toleratedLateWrites the number of late writes that are expected of the control
 * @param suspicions findings that a starved process can also cause, such as an election
 * @param healthyAfter the time from the repair until every member accepted writes and had those of the others
 * @param fences the number of abandoned writes that would have been detected had they taken effect after the repair
 */
record Verdict(
        List<String> violations, int toleratedLateWrites, List<String> suspicions, Duration healthyAfter, int fences) {
    boolean passed() {
        return findings().isEmpty();
    }

    /** Whether only a repetition on a quieter machine can decide. */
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
