package dev.rafthttp.admin.config;

import java.time.Duration;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses the durations of options and fault plans, which are written as in etcd's options. */
public final class Durations {
    private static final Pattern DURATION = Pattern.compile("(\\d{1,9})(ms|s|m)");

    private static final Duration LONGEST = Duration.ofHours(1);

    private Durations() {}

    /** Reads a duration from 1 ms to an hour. Empty if the text is null, or is invalid and added to the errors. */
    public static Optional<Duration> read(String name, @Nullable String text, ValidationErrors errors) {
        if (text == null) {
            return Optional.empty();
        }
        Matcher matcher = DURATION.matcher(text.strip());
        if (matcher.matches()) {
            long number = Long.parseLong(matcher.group(1));
            Duration duration = switch (matcher.group(2)) {
                case "ms" -> Duration.ofMillis(number);
                case "s" -> Duration.ofSeconds(number);
                default -> Duration.ofMinutes(number);
            };
            if (!duration.isZero() && duration.compareTo(LONGEST) <= 0) {
                return Optional.of(duration);
            }
        }
        errors.add(name, text, "a number with a unit, ms, s or m, from 1ms to 3600s");
        return Optional.empty();
    }
}
