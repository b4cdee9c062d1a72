package dev.rafthttp.metrics.export;

import java.util.Map;
import java.util.TreeMap;

/**
 * The value of a series at one moment.
 *
 * @param value for a histogram, the sum in seconds
 * @param buckets for a histogram, the count of each bucket by its upper bound in seconds; otherwise empty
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
