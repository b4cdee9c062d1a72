package dev.rafthttp.safety;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Finds out that a number went back which may only grow, although messages may overtake each other. A lower number counts
 * only if the higher one was seen at least {@link SafetyChecker#LATENESS_MILLIS} earlier: no message is overtaken by that
 * much.
 *
 * <p>Numbers are kept per interval, so that memory is constant: a number becomes the limit after one to two intervals.
 */
final class HighWater {
    /** A number, and the message that first had it. */
    record Mark(long value, Seen seen) {
        static @Nullable Mark higher(@Nullable Mark one, @Nullable Mark other) {
            if (one == null || other == null) {
                return one == null ? other : one;
            }
            return other.value > one.value ? other : one;
        }
    }

    private long startMillis = Long.MIN_VALUE;
    private @Nullable Mark limit;
    private @Nullable Mark earlier;
    private @Nullable Mark current;

    /** Takes the number of a message. Returns an earlier and higher number, if there is one that proves an error. */
    Optional<Mark> saw(long value, Seen seen) {
        advance(seen.timeMillis());
        if (limit != null && value < limit.value) {
            return Optional.of(limit);
        }
        if (current == null || value > current.value) {
            current = new Mark(value, seen);
        }
        return Optional.empty();
    }

    private void advance(long nowMillis) {
        if (startMillis == Long.MIN_VALUE || nowMillis < startMillis) {
            startMillis = nowMillis;
            return;
        }
        long passedMillis = nowMillis - startMillis;
        if (passedMillis >= SafetyChecker.LATENESS_MILLIS) {
            limit = Mark.higher(limit, earlier);
            earlier = current;
            current = null;
            startMillis = nowMillis;
            if (passedMillis >= 2 * SafetyChecker.LATENESS_MILLIS) {
                limit = Mark.higher(limit, earlier);
                earlier = null;
            }
        }
    }
}
