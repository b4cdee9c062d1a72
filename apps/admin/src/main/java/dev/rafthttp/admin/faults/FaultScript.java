package dev.rafthttp.admin.faults;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.Durations;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.admin.config.ValidationException;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Which rules hold when, after the start of a relay.
 *
 * @param steps in the order of their times
 * @param end when the relay ends; empty if it goes on
 */
public record FaultScript(List<Step> steps, Optional<Duration> end) {
    /** From this time on, these are the rules. */
    record Step(Duration at, FaultPlan plan) {}

    /**
     * Reads a script.
     *
     * @param names finds members by their names
     * @throws IOException if the file cannot be read
     * @throws IllegalArgumentException naming every error, with the value and what is expected
     */
    public static FaultScript read(Path file, Function<String, Optional<MemberId>> names) throws IOException {
        try (Reader reader = Files.newBufferedReader(file)) {
            return parse(YamlAsJson.read(reader), names);
        }
    }

    static FaultScript parse(JsonObject script, Function<String, Optional<MemberId>> names) {
        ValidationErrors errors = new ValidationErrors();
        FaultPlan.checkFields("", script, Set.of("seed", "steps", "end"), errors);
        JsonElement seed = script.get("seed");
        List<Step> steps = new ArrayList<>();
        JsonElement list = script.get("steps");
        if (list == null || !list.isJsonArray() || list.getAsJsonArray().isEmpty()) {
            errors.add("steps", String.valueOf(list), "a list of steps, each with at and rules");
        } else {
            for (int i = 0; i < list.getAsJsonArray().size(); i++) {
                step("steps[" + i + "]", list.getAsJsonArray().get(i), seed, names, errors)
                        .ifPresent(steps::add);
            }
        }
        Optional<Duration> end = time("end", script.get("end"), errors);
        checkOrder(steps, end, errors);
        try {
            errors.throwIfAny();
        } catch (ValidationException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
        return new FaultScript(List.copyOf(steps), end);
    }

    private static Optional<Step> step(
            String name,
            JsonElement element,
            @Nullable JsonElement seed,
            Function<String, Optional<MemberId>> names,
            ValidationErrors errors) {
        if (!element.isJsonObject()) {
            errors.add(name, element.toString(), "a step with at and rules");
            return Optional.empty();
        }
        JsonObject step = element.getAsJsonObject();
        FaultPlan.checkFields(name + ".", step, Set.of("at", "rules"), errors);
        JsonElement at = step.get("at");
        if (at == null) {
            errors.missing(name + ".at", "a time after the start, such as 5s");
        }
        JsonObject plan = new JsonObject();
        if (seed != null) {
            plan.add("seed", seed);
        }
        JsonElement rules = step.get("rules");
        plan.add("rules", rules == null ? new JsonArray() : rules);
        try {
            FaultPlan parsed = FaultPlan.parse(plan, names);
            return time(name + ".at", at, errors).map(time -> new Step(time, parsed));
        } catch (IllegalArgumentException e) {
            errors.unknown(name, "other values: " + e.getMessage());
            return Optional.empty();
        }
    }

    private static Optional<Duration> time(String name, @Nullable JsonElement time, ValidationErrors errors) {
        if (time == null) {
            return Optional.empty();
        }
        String text = time.isJsonPrimitive() ? time.getAsString() : time.toString();
        return text.equals("0s") ? Optional.of(Duration.ZERO) : Durations.read(name, text, errors);
    }

    private static void checkOrder(List<Step> steps, Optional<Duration> end, ValidationErrors errors) {
        Duration before = Duration.ZERO;
        for (Step step : steps) {
            if (step.at().compareTo(before) < 0) {
                errors.add("at", step.at().toMillis() + "ms", "a time that is not before that of the step above");
            }
            before = step.at();
        }
        Duration last = before;
        end.filter(time -> time.compareTo(last) < 0)
                .ifPresent(time -> errors.add("end", time.toMillis() + "ms", "a time after the last step"));
    }
}
