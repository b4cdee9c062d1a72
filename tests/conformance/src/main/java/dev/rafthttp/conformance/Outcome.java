package dev.rafthttp.conformance;

/** How a case went. */
enum Outcome {
    PASSED,
    FAILED,
    /** The implementation ended, or no longer responded. */
    ENDED,
    SKIPPED;

    boolean isGood() {
        return this == PASSED || this == SKIPPED;
    }
}
