package dev.rafthttp.conformance.cases;

import dev.rafthttp.conformance.member.Subject;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * One rule of the protocol, tried once.
 *
 * @param id {@code group.case}; it never changes
 * @param section of the specification, which has the rule
 * @param rule of the protocol, in a sentence
 * @param sent what the suite does
 * @param expected what must happen
 * @param script does it
 * @param needs what the implementation must have; otherwise the case is not run
 */
public record Case(
        String id, Section section, String rule, String sent, String expected, Script script, List<Need> needs) {
    /** Does what a case is about, and checks what happens. */
    @FunctionalInterface
    public interface Script {
        /**
         * Runs.
         *
         * @throws BrokenRuleException if it is not what must happen
         * @throws NotOfferedException if the case is about an optional part that the implementation lacks
         * @throws IOException if the implementation closes a connection that it must not, or does not respond
         */
        void run(Subject subject) throws BrokenRuleException, IOException, InterruptedException;
    }

    static Case of(
            String id, Section section, String rule, String sent, String expected, Script script, Need... needs) {
        return new Case(id, section, rule, sent, expected, script, Arrays.asList(needs));
    }

    /** Why the case cannot be run with an implementation; empty if it can. */
    public Optional<String> hindrance(Subject subject) {
        return needs.stream()
                .filter(need -> !need.isMet(subject))
                .map(Need::otherwise)
                .findFirst();
    }
}
