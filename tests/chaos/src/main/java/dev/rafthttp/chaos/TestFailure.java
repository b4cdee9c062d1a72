package dev.rafthttp.chaos;

import java.util.List;

/** Ends the tests of a cluster. The message is complete, and is shown without a stack trace. */
class TestFailure extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final transient Finding finding;

    TestFailure(Finding finding) {
        super(finding.toString());
        this.finding = finding;
    }

    TestFailure(String message) {
        this(new Finding(message, List.of()));
    }

    TestFailure(String message, Throwable cause) {
        this(message);
        initCause(cause);
    }

    Finding finding() {
        return finding;
    }
}
