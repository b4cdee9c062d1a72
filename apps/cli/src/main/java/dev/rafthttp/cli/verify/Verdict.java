package dev.rafthttp.cli.verify;

import java.util.Locale;

/**
 * The result of a check.
 *
 * @param detail the observed behavior, or the reason that the check was skipped
 */
record Verdict(Kind kind, String detail) {
    enum Kind {
        PASSED,
        FAILED,
        SKIPPED;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }
}
