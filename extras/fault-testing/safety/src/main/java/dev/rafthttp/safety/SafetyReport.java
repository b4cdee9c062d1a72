package dev.rafthttp.safety;

import java.util.List;

/**
 * The results of a {@link SafetyChecker}.
 *
 * <p>Only rafthttp creates this record. Its constructor is not API, because a release may add components.
 *
 * @param messages the number of messages observed
 * @param checked the number of those messages to which a rule applied
 * @param skipped the number of those messages that their sender marked as {@linkplain SafetyChecker unchecked}
 * @param count the number of distinct violations
 * @param violations the earliest violations, in detection order
 */
public record SafetyReport(long messages, long checked, long skipped, long count, List<SafetyViolation> violations) {
    /**
     * Returns whether no message was checked, because there was none, or because they only wrap the messages of another
     * protocol. In that case, the absence of violations proves nothing.
     */
    public boolean isInconclusive() {
        return checked == 0;
    }
}
