package dev.rafthttp.admin.config;

import java.time.Duration;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses the durations of options and fault plans, which are written as in etcd's options. */
public final class Durations {
    private static final Pattern DURATION = Pattern.compile("(\\d{1,9})(ms|s|m|h)");

    private static final Duration LONGEST = Duration.ofHours(1);

    private Durations() {}

    /** Reads a duration from 1 ms to an hour. Empty if the text is null, or is invalid and added to the errors. */
    public static Optional<Duration> read(String name, @Nullable String text, ValidationErrors errors) {
        return read(name, text, false, errors);
    }

    /** Reads a delay from 0 to a second. Zero if the text is null, or is invalid and added to the errors. */
    public static Duration readDelay(String name, @Nullable String text, ValidationErrors errors) {
        if (text == null || text.strip().matches("0(ms|s)?")) {
            return Duration.ZERO;
        }
        Optional<Duration> delay = read(name, text, new ValidationErrors()).filter(time -> time.toMillis() <= 1000);
        if (delay.isEmpty()) {
            errors.add(name, text, "0, or a number with a unit, ms or s, up to 1s");
        }
        return delay.orElse(Duration.ZERO);
    }

    /** As {@link #read(String, String, ValidationErrors)}, but also in hours, and of any length. */
    public static Optional<Duration> readAge(String name, @Nullable String text, ValidationErrors errors) {
        return read(name, text, true, errors);
    }

    private static Optional<Duration> read(String name, @Nullable String text, boolean isAge, ValidationErrors errors) {
        if (text == null) {
            return Optional.empty();
        }
        Matcher matcher = DURATION.matcher(text.strip());
        if (matcher.matches() && (isAge || !matcher.group(2).equals("h"))) {
            long number = Long.parseLong(matcher.group(1));
            Duration duration = switch (matcher.group(2)) {
                case "ms" -> Duration.ofMillis(number);
                case "s" -> Duration.ofSeconds(number);
                case "h" -> Duration.ofHours(number);
                default -> Duration.ofMinutes(number);
            };
            if (!duration.isZero() && (isAge || duration.compareTo(LONGEST) <= 0)) {
                return Optional.of(duration);
            }
        }
        errors.add(
                name,
                text,
                isAge
                        ? "a number above 0 with a unit, ms, s, m or h"
                        : "a number with a unit, ms, s or m, from 1ms to 3600s");
        return Optional.empty();
    }
}
