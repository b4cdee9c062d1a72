package dev.rafthttp.admin.faults;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.rafthttp.Lane;
import dev.rafthttp.member.MemberId;
import dev.rafthttp.admin.config.Mistakes;
import dev.rafthttp.admin.config.Values;
import dev.rafthttp.admin.config.WrongOptionsException;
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

    /** More rules would be a mistake, and each costs time for every message. */
    private static final int MAX_RULES = 100;

    private static final Duration USUAL_DELAY = Duration.ofMillis(100);

    private static final long USUAL_BYTES_PER_SECOND = 100_000;

    private static final Set<String> FIELDS = Set.of(
            "from", "to", "types", "lane", "probability", "action", "delay", "jitter", "bytesPerSecond", "limit");

    /**
     * Reads a plan.
     *
     * @param names finds members by their names
     * @throws IllegalArgumentException naming every mistake, with the value and what is expected
     */
    static FaultPlan parse(JsonObject json, Function<String, Optional<MemberId>> names) {
        Mistakes mistakes = new Mistakes();
        checkFields("", json, Set.of("seed", "rules"), mistakes);
        long seed = number("seed", json.get("seed"), Long.MIN_VALUE, 0, mistakes);
        List<FaultRule> rules = new ArrayList<>();
        JsonElement list = json.get("rules");
        if (list == null || !list.isJsonArray() || list.getAsJsonArray().size() > MAX_RULES) {
            mistakes.add("rules", String.valueOf(list), "a list of at most " + MAX_RULES + " rules");
        } else {
            for (int i = 0; i < list.getAsJsonArray().size(); i++) {
                new RuleReader("rules[" + i + "].", list.getAsJsonArray().get(i), names, mistakes).read(rules);
            }
        }
        try {
            mistakes.throwIfAny();
        } catch (WrongOptionsException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
        return new FaultPlan(seed, List.copyOf(rules));
    }

    /**
     * Adds a mistake for each field that is not known.
     *
     * @param prefix stands before the names of the fields in the mistakes
     */
    static void checkFields(String prefix, JsonObject object, Set<String> known, Mistakes mistakes) {
        Set<String> unknown = new TreeSet<>(object.keySet());
        unknown.removeAll(known);
        unknown.forEach(field -> mistakes.unknown(prefix + field, "only " + String.join(", ", new TreeSet<>(known))));
    }

    private static long number(
            String field, @Nullable JsonElement value, long least, long otherwise, Mistakes mistakes) {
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
        mistakes.add(field, value.toString(), "a whole number" + (least > 0 ? " from " + least : ""));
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
        private final Mistakes mistakes;

        RuleReader(String prefix, JsonElement element, Function<String, Optional<MemberId>> names, Mistakes mistakes) {
            this.prefix = prefix;
            this.element = element;
            this.names = names;
            this.mistakes = mistakes;
        }

        void read(List<FaultRule> rules) {
            if (!element.isJsonObject()) {
                mistakes.add(prefix.replaceFirst("\\.$", ""), element.toString(), "an object with an action");
                return;
            }
            checkFields(prefix, element.getAsJsonObject(), FIELDS, mistakes);
            Optional<FaultAction> action = choice("action", FaultAction.values(), FaultAction::label);
            if (element.getAsJsonObject().get("action") == null) {
                mistakes.missing(prefix + "action", labels(FaultAction.values(), FaultAction::label));
            }
            Optional<Duration> delay = duration("delay");
            long bytesPerSecond =
                    number(prefix + "bytesPerSecond", field("bytesPerSecond"), 1, USUAL_BYTES_PER_SECOND, mistakes);
            rules.add(new FaultRule(
                    member("from"),
                    member("to"),
                    types(),
                    choice("lane", Lane.values(), Lane::label),
                    probability(),
                    action.orElse(FaultAction.DROP),
                    delay.orElse(USUAL_DELAY),
                    duration("jitter").orElse(Duration.ZERO),
                    bytesPerSecond,
                    number(prefix + "limit", field("limit"), 1, Long.MAX_VALUE, mistakes)));
        }

        private @Nullable JsonElement field(String name) {
            return element.getAsJsonObject().get(name);
        }

        private Optional<String> value(String name) {
            return Optional.ofNullable(field(name)).map(FaultPlan::text);
        }

        private Optional<MemberId> member(String name) {
            return value(name)
                    .flatMap(text -> names.apply(text).or(() -> Values.memberId(prefix + name, text, mistakes)));
        }

        private Optional<Duration> duration(String name) {
            return Values.duration(prefix + name, value(name).orElse(null), mistakes);
        }

        private <T> Optional<T> choice(String name, T[] all, Function<T, String> label) {
            Optional<String> text = value(name);
            Optional<T> found = Stream.of(all)
                    .filter(each -> text.filter(label.apply(each)::equals).isPresent())
                    .findAny();
            if (text.isPresent() && found.isEmpty()) {
                mistakes.add(prefix + name, text.get(), labels(all, label));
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
            mistakes.add(prefix + "probability", text.orElse(""), "a number from 0 to 1");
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
                    mistakes.add(prefix + "types", type, "message types of raftpb, such as MsgApp");
                }
                types.add(type);
            }
            return types;
        }
    }
}
