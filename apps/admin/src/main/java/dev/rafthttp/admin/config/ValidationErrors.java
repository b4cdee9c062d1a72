package dev.rafthttp.admin.config;

import java.util.ArrayList;
import java.util.List;

/**
 * Collects everything that is wrong with a configuration, so that it is reported together. Not thread-safe; not to be
 * used after {@link #throwIfAny}.
 */
public final class ValidationErrors {
    private final List<String> lines = new ArrayList<>();

    /**
     * Adds one error.
     *
     * @param option with its dashes
     * @param value what was given
     * @param expected what would have been right
     */
    public void add(String option, String value, String expected) {
        keep(option + " \"" + value + "\": expected " + expected);
    }

    /**
     * Adds one error.
     *
     * @param reason what is wrong with the value, in a few words
     */
    public void add(String option, String value, String expected, String reason) {
        add(option, value, expected + "; " + reason);
    }

    /** Adds an option that is missing. */
    public void missing(String option, String expected) {
        keep(option + " is missing: expected " + expected);
    }

    /** Adds something that is not an option, or a value that belongs to no option. */
    public void unknown(String given, String expected) {
        keep(given + " is unknown: expected " + expected);
    }

    /** Whatever a value holds, an error is one line. */
    private void keep(String error) {
        lines.add(Terminal.oneLine(error));
    }

    /** Whether there has been no error so far. */
    public boolean isEmpty() {
        return lines.isEmpty();
    }

    /**
     * Throws what has been collected.
     *
     * @throws ValidationException if there is any error; it has all of them
     */
    public void throwIfAny() {
        if (!lines.isEmpty()) {
            throw new ValidationException(lines);
        }
    }
}
