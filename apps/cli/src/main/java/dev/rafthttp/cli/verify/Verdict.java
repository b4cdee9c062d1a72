package dev.rafthttp.cli.verify;

import java.util.Locale;

/**
 * What a check has found.
 *
 * @param seen what the node did, or why that could not be seen
 */
record Verdict(Kind kind, String seen) {
    enum Kind {
        RIGHT,
        WRONG,
        NOT_SEEN;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', ' ');
        }
    }

    static Verdict right(String seen) {
        return new Verdict(Kind.RIGHT, seen);
    }

    static Verdict wrong(String seen) {
        return new Verdict(Kind.WRONG, seen);
    }

    static Verdict notSeen(String why) {
        return new Verdict(Kind.NOT_SEEN, why);
    }
}
