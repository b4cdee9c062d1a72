package dev.rafthttp.conformance.cases;

/** The implementation did something else than the rule demands. The message says what. */
public final class BrokenRuleException extends Exception {
    BrokenRuleException(String happened) {
        super(happened);
    }
}
