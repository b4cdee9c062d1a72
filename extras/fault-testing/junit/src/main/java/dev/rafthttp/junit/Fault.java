package dev.rafthttp.junit;

import dev.rafthttp.MemberId;
import dev.rafthttp.nemesis.faults.FaultAction;
import dev.rafthttp.nemesis.faults.FaultRule;
import dev.rafthttp.raftpb.MessageType;
import java.time.Duration;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * A message fault for a {@link RaftNetwork} to inject, such as {@code drop(MsgHeartbeat).from("a").to("b")}. A fault
 * created without message types applies to all types. See docs/guides/fault-testing.md.
 *
 * <p>Instances are immutable: each method returns a new fault, or throws {@link IllegalArgumentException} if its
 * argument is out of range.
 */
public final class Fault {
    private final FaultRule rule;
    private final Optional<String> sender;
    private final Optional<String> receiver;

    private Fault(FaultRule rule, Optional<String> sender, Optional<String> receiver) {
        this.rule = rule;
        this.sender = sender;
        this.receiver = receiver;
    }

    private Fault(FaultRule rule) {
        this(rule, Optional.empty(), Optional.empty());
    }

    /** Returns a fault that drops messages. */
    public static Fault drop(MessageType... types) {
        return new Fault(FaultRule.of(FaultAction.DROP, types));
    }

    /** Returns a fault that delays messages by the given time. Other messages may overtake them. */
    public static Fault delay(Duration time, MessageType... types) {
        return new Fault(FaultRule.of(FaultAction.DELAY, types).withDelay(time, Duration.ZERO));
    }

    /** Returns a fault that delivers messages twice. */
    public static Fault duplicate(MessageType... types) {
        return new Fault(FaultRule.of(FaultAction.DUPLICATE, types));
    }

    /** Returns a fault that reorders messages by delivering each one after the message that follows it. */
    public static Fault reorder(MessageType... types) {
        return new Fault(FaultRule.of(FaultAction.REORDER, types));
    }

    /** Returns a fault that drops messages and closes the streams that carry them. */
    public static Fault cut(MessageType... types) {
        return new Fault(FaultRule.of(FaultAction.CUT, types));
    }

    /** Returns a fault that limits the bandwidth of a link. */
    public static Fault throttle(long bytesPerSecond) {
        return new Fault(FaultRule.of(FaultAction.THROTTLE).withBytesPerSecond(bytesPerSecond));
    }

    /** Restricts this fault to messages from the given member. */
    public Fault from(String member) {
        return new Fault(rule, Optional.of(member), receiver);
    }

    /** Restricts this fault to messages to the given member. */
    public Fault to(String member) {
        return new Fault(rule, sender, Optional.of(member));
    }

    /** Applies this fault to each matching message with the given probability, from 0 to 1. */
    public Fault withProbability(double probability) {
        return new Fault(rule.withProbability(probability), sender, receiver);
    }

    /** Limits this fault to the given number of messages. */
    public Fault atMost(long messages) {
        return new Fault(rule.withLimit(messages), sender, receiver);
    }

    /** @param ids resolves a member's name, and throws if it is unknown */
    FaultRule toRule(Function<String, MemberId> ids) {
        FaultRule sent = sender.map(ids).map(rule::from).orElse(rule);
        return receiver.map(ids).map(sent::to).orElse(sent);
    }

    @Override
    public String toString() {
        return rule.action().label() + " " + (rule.types().isEmpty() ? "messages" : new TreeSet<>(rule.types()))
                + sender.map(" from "::concat).orElse("")
                + receiver.map(" to "::concat).orElse("");
    }
}
