package dev.rafthttp.safety;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The results of a {@link HistoryChecker}.
 *
 * <p>Only rafthttp creates this record. Its constructor is not API, because a release may add components.
 *
 * @param evaluations how often each rule was evaluated, in the order of the properties. A rule with 0 proves nothing
 * @param suspensions a sentence for each reason why a rule could not be applied everywhere
 * @param count the number of distinct violations
 * @param violations the earliest violations, in detection order
 */
public record HistoryReport(
        Map<SafetyProperty, Long> evaluations, List<String> suspensions, long count, List<SafetyViolation> violations) {

    /** Describes the evaluations on one line, followed by a line for each suspension. */
    public String coverage() {
        return evaluations.entrySet().stream()
                        .map(rule -> rule.getKey().label() + " " + rule.getValue())
                        .collect(Collectors.joining(", ", "rules evaluated: ", ""))
                + suspensions.stream().map("\nsuspended: "::concat).collect(Collectors.joining());
    }
}
