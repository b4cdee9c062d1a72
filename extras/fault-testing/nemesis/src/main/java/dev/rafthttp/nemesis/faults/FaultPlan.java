package dev.rafthttp.nemesis.faults;

import static dev.rafthttp.admin.json.JsonFields.checked;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.Durations;
import dev.rafthttp.admin.json.JsonFields;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.raftpb.MessageType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An ordered list of fault rules with a random seed: {@code {"seed": 1, "rules": [{…}, …]}}.
 *
 * @param seed makes the faults reproducible for the same sequence of messages
 */
record FaultPlan(long seed, List<FaultRule> rules) {
    static final FaultPlan NONE = new FaultPlan(0, List.of());

    /** Maximum number of rules in a plan. The limit is low because every message is checked against the rules. */
    private static final int MAX_RULES = 100;

    /**
     * Parses a plan.
     *
     * @param names resolves member names and IDs
     * @throws IllegalArgumentException if the plan is invalid; the message lists all errors
     */
    static FaultPlan parse(JsonObject json, Function<String, MemberId> names) {
        JsonFields plan = new JsonFields(json).only("rules", "seed");
        long seed = plan.optional("seed", "an integer", Long::parseLong).orElse(0L);
        JsonArray list = plan.field(
                        "rules",
                        "a list of at most " + MAX_RULES + " rules",
                        value -> value.isJsonArray() && value.getAsJsonArray().size() <= MAX_RULES)
                .map(JsonElement::getAsJsonArray)
                .orElseGet(JsonArray::new);
        List<FaultRule> rules = new ArrayList<>();
        for (int i = 0; i < list.size(); i++) {
            plan.nested("rules[" + i + "]", list.get(i)).ifPresent(rule -> rules.add(rule(rule, names)));
        }
        plan.validate();
        return new FaultPlan(seed, List.copyOf(rules));
    }

    private static FaultRule rule(JsonFields rule, Function<String, MemberId> names) {
        rule.only(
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
        if (!rule.has("action")) {
            rule.reject("action", labels(FaultAction.values(), FaultAction::label));
        }
        return new FaultRule(
                member(rule, "from", names),
                member(rule, "to", names),
                rule.optional("group", "a group ID", RoutedMessage::parseGroup),
                types(rule),
                choice(rule, "lane", Lane.values(), Lane::label),
                rule.optional("probability", "a number from 0 to 1", checked(Double::valueOf, p -> p >= 0 && p <= 1))
                        .orElse(1.0),
                choice(rule, "action", FaultAction.values(), FaultAction::label).orElse(FaultAction.DROP),
                duration(rule, "delay").orElse(FaultRule.DEFAULT_DELAY),
                duration(rule, "jitter").orElse(Duration.ZERO),
                positive(rule, "bytesPerSecond").orElse(FaultRule.DEFAULT_BYTES_PER_SECOND),
                positive(rule, "limit").orElse(Long.MAX_VALUE),
                FaultRule.ANY);
    }

    private static Optional<MemberId> member(JsonFields rule, String name, Function<String, MemberId> names) {
        return rule.has(name) ? rule.member(name, "a member name or ID", names) : Optional.empty();
    }

    private static Set<String> types(JsonFields rule) {
        if (!rule.has("types")) {
            return Set.of();
        }
        return new LinkedHashSet<>(rule.oneOrList(
                "types",
                "raftpb message types such as MsgApp",
                checked(name -> name, name -> MessageType.getDescriptor().findValueByName(name) != null)));
    }

    private static Optional<Duration> duration(JsonFields rule, String name) {
        return rule.optional(
                name,
                "a positive duration of at most 1h, such as 200ms",
                checked(Durations::parse, time -> !time.isZero() && time.compareTo(FaultRule.MAX_DELAY) <= 0));
    }

    private static Optional<Long> positive(JsonFields rule, String name) {
        return rule.optional(name, "a positive integer", checked(Long::valueOf, number -> number > 0));
    }

    private static <T> Optional<T> choice(JsonFields rule, String name, T[] all, Function<T, String> label) {
        return rule.optional(
                name,
                labels(all, label),
                text -> Stream.of(all)
                        .filter(each -> label.apply(each).equals(text))
                        .findAny()
                        .orElseThrow(IllegalArgumentException::new));
    }

    private static <T> String labels(T[] all, Function<T, String> label) {
        return "one of " + Stream.of(all).map(label).collect(Collectors.joining(", "));
    }
}
