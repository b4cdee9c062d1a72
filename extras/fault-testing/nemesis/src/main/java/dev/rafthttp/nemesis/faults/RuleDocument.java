package dev.rafthttp.nemesis.faults;

import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.log.LogText;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * The JSON representation of a rule and its counters.
 *
 * @param matched the number of messages that matched the filter
 * @param applied the number of messages for which the rule fired
 * @param overflowed the number of messages dropped because the delay queue was full
 */
record RuleDocument(
        Optional<MemberId> from,
        Optional<MemberId> to,
        Optional<String> group,
        Optional<Set<String>> types,
        Optional<Lane> lane,
        double probability,
        String action,
        Optional<String> delay,
        Optional<String> jitter,
        Optional<Long> bytesPerSecond,
        Optional<Long> limit,
        long matched,
        long applied,
        long overflowed) {

    static RuleDocument of(FaultRule rule, long matched, long applied, long overflowed) {
        boolean hasDelay = rule.action() == FaultAction.DELAY || rule.action() == FaultAction.REORDER;
        return new RuleDocument(
                rule.from(),
                rule.to(),
                rule.group().map(Long::toUnsignedString),
                Optional.of(rule.types()).filter(types -> !types.isEmpty()),
                rule.lane(),
                rule.probability(),
                rule.action().label(),
                Optional.of(rule.delay()).filter(any -> hasDelay).map(RuleDocument::text),
                Optional.of(rule.jitter()).filter(time -> !time.isZero()).map(RuleDocument::text),
                Optional.of(rule.bytesPerSecond()).filter(any -> rule.action() == FaultAction.THROTTLE),
                Optional.of(rule.limit()).filter(limit -> limit < Long.MAX_VALUE),
                matched,
                applied,
                overflowed);
    }

    /** Formats the rule for an operator, such as {@code drop MsgApp from anna to bert, with probability 0.5}. */
    String describe(Function<MemberId, String> names) {
        return action + " "
                + types.map(all -> String.join(", ", new TreeSet<>(all))).orElse("all messages")
                + group.map(id -> " of group " + id).orElse("")
                + from.map(member -> " from " + names.apply(member)).orElse("")
                + to.map(member -> " to " + names.apply(member)).orElse("")
                + lane.map(only -> " on the " + only.label() + " lane").orElse("")
                + delay.map(time -> " for " + time).orElse("")
                + bytesPerSecond.map(rate -> " at " + LogText.size(rate) + "/s").orElse("")
                + (probability < 1 ? ", with probability " + probability : "");
    }

    private static String text(Duration time) {
        return time.toMillis() + "ms";
    }
}
