package dev.rafthttp.cli.options;

import dev.rafthttp.internal.net.PeerUrls;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** An option is invalid or missing. The command prints the message and exits with status 2. */
public final class OptionException extends RuntimeException {
    private OptionException(String message) {
        super(message);
    }

    /** Reports a value, and what was expected instead. */
    public static OptionException invalid(String option, Object value, String expected) {
        return because(option, value, "expected " + expected);
    }

    /** Reports a value, and why it is invalid. */
    public static OptionException because(String option, Object value, @Nullable String reason) {
        return new OptionException(option + " \"" + PeerUrls.redact(value.toString()) + "\": " + reason);
    }

    /** Attributes an error of the library, which names the value and the limit, to an option. */
    static OptionException rejected(String option, IllegalArgumentException error) {
        return new OptionException(option + ": " + error.getMessage());
    }

    /** Converts a value that picocli could not, and reports a failure as picocli's converters do. */
    public static <T> T convert(String option, String value, Function<String, T> converter) {
        try {
            return converter.apply(value);
        } catch (IllegalArgumentException e) {
            throw because(option, value, e.getMessage());
        }
    }

    /** Reports an option that is required. */
    public static OptionException missing(String option, String expected) {
        return new OptionException(option + " is missing: expected " + expected);
    }

    /** Rejects an option that is given, if something that it depends on is not. */
    public static void requires(String option, boolean isGiven, String other, boolean hasOther) {
        if (isGiven && !hasOther) {
            throw new OptionException(option + " requires " + other);
        }
    }

    /** Rejects two options that are both given. */
    public static void excludes(String option, boolean isGiven, String other, boolean hasOther) {
        if (isGiven && hasOther) {
            throw new OptionException(option + " cannot be combined with " + other);
        }
    }
}
