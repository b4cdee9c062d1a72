package dev.rafthttp.metrics.export;

import java.util.Map;
import java.util.TreeMap;

/**
 * A sample of a series.
 *
 * @param value the current value, or the sum in seconds for a histogram
 * @param buckets the histogram counts by upper bound in seconds, or empty for other metric types
 */
record Reading(double value, Map<Double, Long> buckets) {
    static Reading of(double value) {
        return new Reading(value, Map.of());
    }

    Reading plus(Reading other) {
        Map<Double, Long> sums = new TreeMap<>(buckets);
        other.buckets.forEach((bound, count) -> sums.merge(bound, count, Long::sum));
        return new Reading(value + other.value, sums);
    }

    long count() {
        return buckets.values().stream().mapToLong(Long::longValue).sum();
    }
}
