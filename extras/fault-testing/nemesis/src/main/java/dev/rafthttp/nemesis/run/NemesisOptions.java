package dev.rafthttp.nemesis.run;

import static dev.rafthttp.admin.json.JsonFields.checked;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.rafthttp.admin.config.Durations;
import dev.rafthttp.admin.json.JsonFields;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The settings of a run.
 *
 * @param seed determines the choices within the steps, but not their timing
 * @param steps the steps in order, at least one
 * @param timeout the longest wait, and the time within which the cluster must recover from a step
 */
public record NemesisOptions(long seed, List<Step> steps, Duration timeout) {
    /** Many election timeouts, and enough for hashicorp/raft's backoff of 10 s after failed appends. */
    public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(60);

    /** Most misses of a single round are situations that its timing did not bring about. */
    public static final int DEFAULT_ROUNDS = 3;

    private static final int MAX_ROUNDS = 500;
    private static final int MAX_STEPS = 10_000;
    private static final Duration MAX_TIMEOUT = Duration.ofHours(1);

    /** @throws IllegalArgumentException if the number of steps or the timeout is out of range */
    public NemesisOptions {
        steps = List.copyOf(steps);
        checkCount(steps.size());
        if (!isValid(timeout)) {
            throw new IllegalArgumentException("invalid timeout " + timeout + ": must be positive and at most 1h");
        }
    }

    private static void checkCount(int steps) {
        if (steps < 1 || steps > MAX_STEPS) {
            throw new IllegalArgumentException("invalid number of steps " + steps + ": must be from 1 to " + MAX_STEPS);
        }
    }

    private static boolean isValid(Duration timeout) {
        return timeout.compareTo(Duration.ZERO) > 0 && timeout.compareTo(MAX_TIMEOUT) <= 0;
    }

    /**
     * Applies every available step once in each round, in an order that the seed chooses.
     *
     * @throws IllegalArgumentException if the number of rounds is not from 1 to 500
     */
    public static NemesisOptions rounds(long seed, List<Step> available, int rounds, Duration timeout) {
        if (rounds < 1 || rounds > MAX_ROUNDS) {
            throw new IllegalArgumentException(
                    "invalid number of rounds " + rounds + ": must be from 1 to " + MAX_ROUNDS);
        }
        return shuffled(seed, available, rounds * available.size(), timeout);
    }

    /** Lets the seed choose the steps. Every available step is used once before any is repeated. */
    public static NemesisOptions shuffled(long seed, List<Step> available, int count, Duration timeout) {
        checkCount(count);
        Random random = new Random(new SplittableRandom(seed).nextLong());
        List<Step> steps = new ArrayList<>();
        while (steps.size() < count) {
            List<Step> round = new ArrayList<>(available);
            // The first step stays in place, because it measures the election timeout.
            Collections.shuffle(round.subList(1, round.size()), random);
            steps.addAll(round);
        }
        return new NemesisOptions(seed, steps.subList(0, count), timeout);
    }

    /**
     * Parses the body of {@code POST /v1/nemesis}. Without a seed, a short random one is used. Without rounds or
     * steps, the run has {@link #DEFAULT_ROUNDS}.
     *
     * @throws IllegalArgumentException if the body is invalid; the message lists all errors
     */
    public static NemesisOptions parse(JsonObject json, List<Step> available) {
        JsonFields fields = new JsonFields(json).only("seed", "rounds", "steps", "timeout", "restarts");
        long seed = fields.optional("seed", "an integer", Long::valueOf)
                .orElseGet(() -> ThreadLocalRandom.current().nextLong(1, 1_000_000));
        Duration timeout = fields.optional(
                        "timeout",
                        "a positive duration of at most 1h, such as 30s",
                        checked(Durations::parse, NemesisOptions::isValid))
                .orElse(DEFAULT_TIMEOUT);
        if (!fields.has("steps")) {
            int rounds = fields.optional(
                            "rounds",
                            "an integer from 1 to " + MAX_ROUNDS,
                            checked(Integer::valueOf, count -> count >= 1 && count <= MAX_ROUNDS))
                    .orElse(DEFAULT_ROUNDS);
            fields.validate();
            return rounds(seed, available, rounds, timeout);
        }
        if (fields.has("rounds")) {
            fields.reject("rounds", "either rounds or steps");
        }
        if (json.get("steps") instanceof JsonArray) {
            List<Step> steps = fields.oneOrList("steps", "the name of a step", Step::ofLabel);
            fields.validate();
            return new NemesisOptions(seed, steps, timeout);
        }
        Optional<Integer> count = fields.required(
                "steps",
                "an integer from 1 to " + MAX_STEPS + ", or a list of names",
                checked(Integer::valueOf, steps -> steps >= 1 && steps <= MAX_STEPS));
        fields.validate();
        return shuffled(seed, available, count.orElseThrow(), timeout);
    }
}
