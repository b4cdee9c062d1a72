package dev.rafthttp.system.contract;

/**
 * The result of a check.
 *
 * @param detail the observed behavior, or the reason that the check was skipped
 */
public record Verdict(Kind kind, String detail) {
    public enum Kind {
        PASSED,
        FAILED,
        SKIPPED
    }
}
