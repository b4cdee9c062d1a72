package dev.rafthttp.cli.verify;

import java.util.Locale;

/**
 * The result of a check.
 *
 * @param seen the observed behavior, or the reason that the check was skipped
 */
record Verdict(Kind kind, String seen) {
    enum Kind {
        PASSED,
        FAILED,
        SKIPPED;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    static Verdict passed(String seen) {
        return new Verdict(Kind.PASSED, seen);
    }

    static Verdict failed(String seen) {
        return new Verdict(Kind.FAILED, seen);
    }

    static Verdict skipped(String why) {
        return new Verdict(Kind.SKIPPED, why);
    }
}
