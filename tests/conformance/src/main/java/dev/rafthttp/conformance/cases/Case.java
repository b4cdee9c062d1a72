package dev.rafthttp.conformance.cases;

import dev.rafthttp.conformance.member.Subject;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * A test case for one protocol rule.
 *
 * @param id the stable identifier, in the form {@code group.case}
 * @param section the section of the specification that defines the rule
 * @param rule a one-sentence statement of the rule
 * @param sent a description of the input
 * @param expected a description of the required behavior
 * @param script the test body
 * @param preconditions the preconditions; the case is skipped unless all are met
 */
public record Case(
        String id,
        Section section,
        String rule,
        String sent,
        String expected,
        Script script,
        List<Precondition> preconditions) {
    /** The body of a test case. */
    @FunctionalInterface
    public interface Script {
        /**
         * Sends the input and verifies the implementation's behavior.
         *
         * @throws ProtocolViolationException if the implementation violates the rule
         * @throws UnsupportedFeatureException if the case tests an optional feature that the implementation lacks
         * @throws IOException if the implementation closes a connection unexpectedly or does not respond
         */
        void run(Subject subject) throws ProtocolViolationException, IOException, InterruptedException;
    }

    static Case of(
            String id,
            Section section,
            String rule,
            String sent,
            String expected,
            Script script,
            Precondition... preconditions) {
        return new Case(id, section, rule, sent, expected, script, Arrays.asList(preconditions));
    }

    /** Returns the reason to skip this case, or empty if the implementation meets all preconditions. */
    public Optional<String> skipReason(Subject subject) {
        return preconditions.stream()
                .filter(precondition -> !precondition.isMet(subject))
                .map(Precondition::reason)
                .findFirst();
    }
}
