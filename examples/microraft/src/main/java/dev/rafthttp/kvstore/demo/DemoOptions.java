package dev.rafthttp.kvstore.demo;

import java.time.Duration;

/**
 * The validated options of {@code kvstore demo}.
 *
 * @param members the cluster size, 3 to 9. A smaller cluster cannot survive the loss of its leader
 * @param duration the duration of the write load, 1 second to 1 hour. The run is extended until the killed member has
 *     recovered
 * @param writers the number of clients, 1 to 4,096, each with one outstanding write. The upper limit ensures that all
 *     outstanding writes fit in MicroRaft's queue
 * @param keep whether to keep the members running and serve their keys over HTTP
 * @param dashboard whether each member serves a dashboard
 * @param seed the random seed for values, retry delays and election timeouts
 */
record DemoOptions(int members, Duration duration, int writers, boolean keep, boolean dashboard, long seed) {

    /** @throws IllegalArgumentException if a value is out of range */
    DemoOptions {
        checkRange("--members", members, 3, 9);
        checkRange("--seconds", duration.toSeconds(), 1, 3600);
        checkRange("--writers", writers, 1, 4096);
    }

    private static void checkRange(String option, long value, long min, long max) {
        if (value < min || value > max) {
            throw new IllegalArgumentException(
                    "invalid " + option + " " + value + ": must be between " + min + " and " + max);
        }
    }
}
