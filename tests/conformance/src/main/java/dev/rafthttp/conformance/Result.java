package dev.rafthttp.conformance;

import dev.rafthttp.conformance.cases.Case;

/**
 * One case with one implementation, as it is written to a file.
 *
 * @param section of docs/reference/protocol.md, by its heading
 * @param happened in a few words; of a skipped case, why it was not run
 */
record Result(String id, String section, String rule, String sent, String expected, Outcome outcome, String happened) {
    static Result of(Case tried, Outcome outcome, String happened) {
        return new Result(
                tried.id(), tried.section().heading(), tried.rule(), tried.sent(), tried.expected(), outcome, happened);
    }
}
