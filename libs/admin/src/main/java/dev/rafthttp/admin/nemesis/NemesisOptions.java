package dev.rafthttp.admin.nemesis;

import static dev.rafthttp.admin.json.JsonFields.checked;

import com.google.gson.JsonObject;
import dev.rafthttp.admin.config.Durations;
import dev.rafthttp.admin.json.JsonFields;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The settings of a run.
 *
 * @param seed determines the steps, but not their timing
 * @param steps the number of steps, at least 1
 * @param timeout the longest wait, and the time within which the cluster must recover from a step
 */
public record NemesisOptions(long seed, int steps, Duration timeout) {
    /** Enough to use every kind of step. */
    public static final int DEFAULT_STEPS = 10;

    /** Many election timeouts, and enough for hashicorp/raft's backoff of 10 s after failed appends. */
    public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(60);

    private static final int MAX_STEPS = 10_000;
    private static final Duration MAX_TIMEOUT = Duration.ofHours(1);

    /**
     * Parses the body of {@code POST /v1/nemesis}. Without a seed, a short random one is used.
     *
     * @throws IllegalArgumentException if the body is invalid; the message lists all errors
     */
    public static NemesisOptions parse(JsonObject json) {
        JsonFields fields = new JsonFields(json).only("seed", "steps", "timeout");
        NemesisOptions options = new NemesisOptions(
                fields.optional("seed", "an integer", Long::valueOf)
                        .orElseGet(() -> ThreadLocalRandom.current().nextLong(1, 1_000_000)),
                fields.optional(
                                "steps",
                                "an integer from 1 to " + MAX_STEPS,
                                checked(Integer::valueOf, steps -> steps >= 1 && steps <= MAX_STEPS))
                        .orElse(DEFAULT_STEPS),
                fields.optional(
                                "timeout",
                                "a positive duration of at most 1h, such as 30s",
                                checked(Durations::parse, time -> !time.isZero() && time.compareTo(MAX_TIMEOUT) <= 0))
                        .orElse(DEFAULT_TIMEOUT));
        fields.validate();
        return options;
    }
}
