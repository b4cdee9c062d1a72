package dev.rafthttp.chaos;

/** Ends the tests of a cluster. The message is complete, and is shown without a stack trace. */
class TestFailure extends RuntimeException {
    private static final long serialVersionUID = 1;

    TestFailure(String message) {
        super(message);
    }

    TestFailure(String message, Throwable cause) {
        super(message, cause);
    }
}
