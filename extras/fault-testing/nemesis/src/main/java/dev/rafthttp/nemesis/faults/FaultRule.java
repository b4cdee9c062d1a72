package dev.rafthttp.nemesis.faults;

import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A message filter and the fault to inject into matching messages. Immutable: start with {@link #of}, and derive
 * other rules with the remaining methods, which throw {@link IllegalArgumentException} for a value out of range.
 *
 * @param from the sender, or empty to match any
 * @param to the receiver, or empty to match any
 * @param group the group, 0 for ungrouped messages, or empty to match any
 * @param types the message type names, or empty to match any
 * @param lane the inbound lane, or empty to match any
 * @param probability the probability that the rule fires for a matching message, from 0 to 1
 * @param delay the delay for {@link FaultAction#DELAY}, or the maximum hold time for {@link FaultAction#REORDER}
 * @param jitter the maximum random addition to the delay
 * @param bytesPerSecond the rate of each directed link for {@link FaultAction#THROTTLE}
 * @param limit the maximum number of times that the rule fires
 * @param condition a further filter, which only the nemesis sets
 */
public record FaultRule(
        Optional<MemberId> from,
        Optional<MemberId> to,
        Optional<Long> group,
        Set<String> types,
        Optional<Lane> lane,
        double probability,
        FaultAction action,
        Duration delay,
        Duration jitter,
        long bytesPerSecond,
        long limit,
        Predicate<Message> condition) {

    public static final Duration MAX_DELAY = Duration.ofHours(1);

    static final Predicate<Message> ANY = message -> true;
    static final Duration DEFAULT_DELAY = Duration.ofMillis(100);
    static final long DEFAULT_BYTES_PER_SECOND = 100_000;

    public FaultRule {
        check(probability >= 0 && probability <= 1, "probability", probability, "from 0 to 1");
        check(!delay.isZero() && isInRange(delay), "delay", delay, "positive and at most 1h");
        check(isInRange(jitter), "jitter", jitter, "from 0 to 1h");
        check(bytesPerSecond > 0, "bytesPerSecond", bytesPerSecond, "positive");
        check(limit > 0, "limit", limit, "positive");
    }

    private static boolean isInRange(Duration time) {
        return !time.isNegative() && time.compareTo(MAX_DELAY) <= 0;
    }

    private static void check(boolean isValid, String name, Object value, String range) {
        if (!isValid) {
            throw new IllegalArgumentException("invalid " + name + " " + value + ": must be " + range);
        }
    }

    /** Returns a rule for every message of the given types, or of any type if there are none. */
    public static FaultRule of(FaultAction action, MessageType... types) {
        Set<String> names = Stream.of(types).map(MessageType::name).collect(Collectors.toUnmodifiableSet());
        return new FaultRule(
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                names,
                Optional.empty(),
                1,
                action,
                DEFAULT_DELAY,
                Duration.ZERO,
                DEFAULT_BYTES_PER_SECOND,
                Long.MAX_VALUE,
                ANY);
    }

    public FaultRule from(MemberId sender) {
        return new FaultRule(
                Optional.of(sender),
                to,
                group,
                types,
                lane,
                probability,
                action,
                delay,
                jitter,
                bytesPerSecond,
                limit,
                condition);
    }

    public FaultRule to(MemberId receiver) {
        return new FaultRule(
                from,
                Optional.of(receiver),
                group,
                types,
                lane,
                probability,
                action,
                delay,
                jitter,
                bytesPerSecond,
                limit,
                condition);
    }

    public FaultRule withProbability(double value) {
        return new FaultRule(
                from, to, group, types, lane, value, action, delay, jitter, bytesPerSecond, limit, condition);
    }

    public FaultRule withDelay(Duration fixed, Duration maxJitter) {
        return new FaultRule(
                from, to, group, types, lane, probability, action, fixed, maxJitter, bytesPerSecond, limit, condition);
    }

    public FaultRule withBytesPerSecond(long rate) {
        return new FaultRule(from, to, group, types, lane, probability, action, delay, jitter, rate, limit, condition);
    }

    public FaultRule withLimit(long messages) {
        return new FaultRule(
                from, to, group, types, lane, probability, action, delay, jitter, bytesPerSecond, messages, condition);
    }

    public FaultRule when(Predicate<Message> filter) {
        return new FaultRule(
                from, to, group, types, lane, probability, action, delay, jitter, bytesPerSecond, limit, filter);
    }

    boolean matches(RoutedMessage message, String type, Lane inboundLane) {
        return (from.isEmpty() || from.get().value() == message.from())
                && (to.isEmpty() || to.get().value() == message.to())
                && (group.isEmpty() || group.get() == message.group())
                && (types.isEmpty() || types.contains(type))
                && (lane.isEmpty() || lane.get() == inboundLane)
                && condition.test(message.message());
    }
}
