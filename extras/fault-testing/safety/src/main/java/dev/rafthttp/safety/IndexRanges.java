package dev.rafthttp.safety;

import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/** A set of log indexes with bounded size. When it has too many gaps, it fills the lowest one. Not thread-safe. */
final class IndexRanges {
    /** A leader repairs a gap within a round trip, so few exist at once. */
    static final int MAX_RANGES = 32;

    /** The last index of each range, by its first. No two ranges overlap or touch. */
    private final NavigableMap<Long, Long> ranges = new TreeMap<>();

    void add(long index) {
        Map.Entry<Long, Long> below = ranges.floorEntry(index);
        if (below != null && below.getValue() >= index) {
            return;
        }
        long first = below != null && below.getValue() == index - 1 ? below.getKey() : index;
        ranges.put(first, Objects.requireNonNullElse(ranges.remove(index + 1), index));
        if (ranges.size() > MAX_RANGES) {
            ranges.put(ranges.pollFirstEntry().getKey(), ranges.pollFirstEntry().getValue());
        }
    }

    /** Returns the lowest index that is not in the set, starting from the given one. */
    long firstMissing(long from) {
        Map.Entry<Long, Long> range = ranges.floorEntry(from);
        return range == null ? from : Math.max(from, range.getValue() + 1);
    }
}
