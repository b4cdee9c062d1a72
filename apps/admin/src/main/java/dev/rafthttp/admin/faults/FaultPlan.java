package dev.rafthttp.admin.faults;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.Durations;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.admin.config.ValidationException;
import dev.rafthttp.admin.json.Routed;
import dev.rafthttp.raftpb.MessageType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rules in their order, and the seed for chance: {@code {"seed": 1, "rules": [{…}, …]}}.
 *
 * @param seed the same messages get the same faults from the same seed
 */
record FaultPlan(long seed, List<FaultRule> rules) {
    static final FaultPlan NONE = new FaultPlan(0, List.of());

    /** More rules would be an error, and each costs time for every message. */
    private static final int MAX_RULES = 100;

    private static final Duration DEFAULT_DELAY = Duration.ofMillis(100);

    private static final long DEFAULT_BYTES_PER_SECOND = 100_000;

    private static final Set<String> FIELDS = Set.of(
            "from",
            "to",
            "group",
            "types",
            "lane",
            "probability",
            "action",
            "delay",
            "jitter",
            "bytesPerSecond",
            "limit");

    /**
     * Reads a plan.
     *
     * @param names finds members by their names
     * @throws IllegalArgumentException naming every error, with the value and what is expected
     */
    static FaultPlan parse(JsonObject json, Function<String, Optional<MemberId>> names) {
        ValidationErrors errors = new ValidationErrors();
        checkFields("", json, Set.of("seed", "rules"), errors);
        long seed = number("seed", json.get("seed"), Long.MIN_VALUE, 0, errors);
        List<FaultRule> rules = new ArrayList<>();
        JsonElement list = json.get("rules");
        if (list == null || !list.isJsonArray() || list.getAsJsonArray().size() > MAX_RULES) {
            errors.add("rules", String.valueOf(list), "a list of at most " + MAX_RULES + " rules");
        } else {
            for (int i = 0; i < list.getAsJsonArray().size(); i++) {
                new RuleReader("rules[" + i + "].", list.getAsJsonArray().get(i), names, errors).read(rules);
            }
        }
        try {
            errors.throwIfAny();
        } catch (ValidationException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
        return new FaultPlan(seed, List.copyOf(rules));
    }

    /**
     * Adds an error for each field that is not known.
     *
     * @param prefix stands before the names of the fields in the errors
     */
    private static void checkFields(String prefix, JsonObject object, Set<String> known, ValidationErrors errors) {
        Set<String> unknown = new TreeSet<>(object.keySet());
        unknown.removeAll(known);
        unknown.forEach(field -> errors.unknown(prefix + field, "only " + String.join(", ", new TreeSet<>(known))));
    }

    private static long number(
            String field, @Nullable JsonElement value, long least, long otherwise, ValidationErrors errors) {
        if (value == null) {
            return otherwise;
        }
        try {
            long number = Long.parseLong(text(value));
            if (number >= least) {
                return number;
            }
        } catch (NumberFormatException notOne) {
            // Told below, as a number that is too small.
        }
        errors.add(field, value.toString(), "a whole number" + (least > 0 ? " from " + least : ""));
        return otherwise;
    }

    private static String text(JsonElement value) {
        return value.isJsonPrimitive() ? value.getAsString() : value.toString();
    }

    /** Reads one rule. */
    private static final class RuleReader {
        private final String prefix;
        private final JsonElement element;
        private final Function<String, Optional<MemberId>> names;
        private final ValidationErrors errors;

        RuleReader(
                String prefix,
                JsonElement element,
                Function<String, Optional<MemberId>> names,
                ValidationErrors errors) {
            this.prefix = prefix;
            this.element = element;
            this.names = names;
            this.errors = errors;
        }

        void read(List<FaultRule> rules) {
            if (!element.isJsonObject()) {
                errors.add(prefix.replaceFirst("\\.$", ""), element.toString(), "an object with an action");
                return;
            }
            checkFields(prefix, element.getAsJsonObject(), FIELDS, errors);
            Optional<FaultAction> action = choice("action", FaultAction.values(), FaultAction::label);
            if (element.getAsJsonObject().get("action") == null) {
                errors.missing(prefix + "action", labels(FaultAction.values(), FaultAction::label));
            }
            Optional<Duration> delay = duration("delay");
            long bytesPerSecond =
                    number(prefix + "bytesPerSecond", field("bytesPerSecond"), 1, DEFAULT_BYTES_PER_SECOND, errors);
            rules.add(new FaultRule(
                    member("from"),
                    member("to"),
                    value("group").flatMap(this::group),
                    types(),
                    choice("lane", Lane.values(), Lane::label),
                    probability(),
                    action.orElse(FaultAction.DROP),
                    delay.orElse(DEFAULT_DELAY),
                    duration("jitter").orElse(Duration.ZERO),
                    bytesPerSecond,
                    number(prefix + "limit", field("limit"), 1, Long.MAX_VALUE, errors)));
        }

        private @Nullable JsonElement field(String name) {
            return element.getAsJsonObject().get(name);
        }

        private Optional<String> value(String name) {
            return Optional.ofNullable(field(name)).map(FaultPlan::text);
        }

        private Optional<MemberId> member(String name) {
            return value(name).flatMap(text -> names.apply(text).or(() -> memberId(prefix + name, text)));
        }

        private Optional<MemberId> memberId(String name, String text) {
            try {
                return Optional.of(MemberId.parse(text));
            } catch (IllegalArgumentException e) {
                errors.add(name, text, "1 to 16 hexadecimal digits, as in 8e9e05c52164694d");
                return Optional.empty();
            }
        }

        private Optional<Long> group(String text) {
            try {
                return Optional.of(Routed.parseGroup(text));
            } catch (IllegalArgumentException e) {
                errors.add(prefix + "group", text, "a decimal number below 2^64");
                return Optional.empty();
            }
        }

        private Optional<Duration> duration(String name) {
            return Durations.read(prefix + name, value(name).orElse(null), errors);
        }

        private <T> Optional<T> choice(String name, T[] all, Function<T, String> label) {
            Optional<String> text = value(name);
            Optional<T> found = Stream.of(all)
                    .filter(each -> text.filter(label.apply(each)::equals).isPresent())
                    .findAny();
            if (text.isPresent() && found.isEmpty()) {
                errors.add(prefix + name, text.get(), labels(all, label));
            }
            return found;
        }

        private static <T> String labels(T[] all, Function<T, String> label) {
            return "one of " + Stream.of(all).map(label).collect(Collectors.joining(", "));
        }

        private double probability() {
            Optional<String> text = value("probability");
            try {
                double probability = text.map(Double::parseDouble).orElse(1.0);
                if (probability >= 0 && probability <= 1) {
                    return probability;
                }
            } catch (NumberFormatException notOne) {
                // Told below, as a number that is out of range.
            }
            errors.add(prefix + "probability", text.orElse(""), "a number from 0 to 1");
            return 1;
        }

        private Set<String> types() {
            Set<String> types = new LinkedHashSet<>();
            JsonElement list = field("types");
            if (list == null) {
                return types;
            }
            for (JsonElement each : list.isJsonArray() ? list.getAsJsonArray() : List.of(list)) {
                String type = text(each);
                if (Arrays.stream(MessageType.values())
                        .noneMatch(known -> known.name().equals(type))) {
                    errors.add(prefix + "types", type, "message types of raftpb, such as MsgApp");
                }
                types.add(type);
            }
            return types;
        }
    }
}
