package dev.rafthttp.cli.options;

import dev.rafthttp.admin.config.Terminal;
import dev.rafthttp.internal.net.PeerUrls;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Thrown when an option is invalid or missing. The command prints the message and exits with status 2. */
public final class OptionException extends RuntimeException {
    private static final int MAX_VALUE_CHARACTERS = 300;

    OptionException(String message) {
        super(message);
    }

    /** Returns an exception for a value that does not match the expected syntax. */
    public static OptionException invalid(String option, Object value, String expected) {
        return because(option, value, "expected " + expected);
    }

    /** Returns an exception for a value that is invalid for the given reason. */
    public static OptionException because(String option, Object value, @Nullable String reason) {
        String shown = Terminal.abridged(PeerUrls.redact(value.toString()), MAX_VALUE_CHARACTERS);
        return new OptionException(option + " \"" + shown + "\": " + reason);
    }

    /** Prefixes a library validation error with the option name. The error already includes the value. */
    static OptionException rejected(String option, IllegalArgumentException error) {
        return new OptionException(option + ": " + error.getMessage());
    }

    /** Converts a value after parsing, and reports failures in the same format as the registered converters. */
    public static <T> T convert(String option, String value, Function<String, T> converter) {
        try {
            return converter.apply(value);
        } catch (IllegalArgumentException e) {
            throw because(option, value, e.getMessage());
        }
    }

    /** Returns an exception for a missing required option. */
    public static OptionException missing(String option, String remedy) {
        return new OptionException("missing " + option + ": " + remedy);
    }

    /** Throws if an option is set without another option that it requires. */
    public static void requires(String option, boolean isGiven, String other, boolean hasOther) {
        if (isGiven && !hasOther) {
            throw new OptionException(option + " requires " + other);
        }
    }

    /** Throws if two mutually exclusive options are both set. */
    public static void excludes(String option, boolean isGiven, String other, boolean hasOther) {
        if (isGiven && hasOther) {
            throw new OptionException(option + " cannot be combined with " + other);
        }
    }
}
