package dev.rafthttp.admin.config;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses non-negative durations in the format of Go's {@code time.ParseDuration}, which etcd uses. */
public final class Durations {
    private static final String EXPECTED = "a duration such as 500ms, 1.5s or 1m30s";

    private static final Pattern PART = Pattern.compile("(\\d{1,19}(?:\\.\\d{0,19})?|\\.\\d{1,19})([^\\d.]+)");

    /** Nanoseconds per unit. For microseconds, Go accepts both the micro sign and the Greek letter mu. */
    private static final Map<String, Long> NANOS = Map.of(
            "ns", 1L,
            "us", 1_000L,
            "\u00b5s", 1_000L,
            "\u03bcs", 1_000L,
            "ms", 1_000_000L,
            "s", 1_000_000_000L,
            "m", 60_000_000_000L,
            "h", 3_600_000_000_000L);

    private Durations() {}

    /**
     * Parses {@code 0} or a sequence of decimal numbers, each with a unit suffix: ns, us, ms, s, m or h.
     *
     * @throws IllegalArgumentException if the text is malformed or exceeds {@link Long#MAX_VALUE} nanoseconds
     */
    public static Duration parse(String text) {
        String unsigned = text.strip().replaceFirst("^\\+", "");
        if (unsigned.equals("0")) {
            return Duration.ZERO;
        }
        BigDecimal nanos = BigDecimal.ZERO;
        Matcher part = PART.matcher(unsigned);
        do {
            Long unit = part.lookingAt() ? NANOS.get(part.group(2)) : null;
            if (unit == null) {
                throw new IllegalArgumentException("expected " + EXPECTED);
            }
            nanos = nanos.add(new BigDecimal(part.group(1)).multiply(BigDecimal.valueOf(unit)));
            part.region(part.end(), unsigned.length());
        } while (part.regionStart() < unsigned.length());
        if (nanos.compareTo(BigDecimal.valueOf(Long.MAX_VALUE)) > 0) {
            throw new IllegalArgumentException("duration exceeds the maximum of 2562047h");
        }
        return Duration.ofNanos(nanos.longValue());
    }
}
