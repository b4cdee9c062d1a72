package dev.rafthttp.junit;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.rafthttp.raftpb.MessageType;
import java.time.Duration;

/**
 * A message fault for {@link RaftRelay} to inject, such as {@code drop(MsgHeartbeat).from("a").to("b")}. A fault
 * created without message types applies to all types. See docs/guides/testing-with-faults.md.
 *
 * <p>Instances are immutable: each method returns a new fault.
 */
public final class Fault {
    private final JsonObject rule;

    private Fault(JsonObject rule) {
        this.rule = rule;
    }

    private static Fault of(String action, MessageType... types) {
        JsonObject rule = new JsonObject();
        rule.addProperty("action", action);
        if (types.length > 0) {
            JsonArray names = new JsonArray();
            for (MessageType type : types) {
                names.add(type.name());
            }
            rule.add("types", names);
        }
        return new Fault(rule);
    }

    /** Returns a fault that drops messages. */
    public static Fault drop(MessageType... types) {
        return of("drop", types);
    }

    /** Returns a fault that delays messages by the given time. Other messages may overtake them. */
    public static Fault delay(Duration time, MessageType... types) {
        return of("delay", types).with("delay", time.toMillis() + "ms");
    }

    /** Returns a fault that delivers messages twice. */
    public static Fault duplicate(MessageType... types) {
        return of("duplicate", types);
    }

    /** Returns a fault that reorders messages by delivering each one after the message that follows it. */
    public static Fault reorder(MessageType... types) {
        return of("reorder", types);
    }

    /** Returns a fault that drops messages and closes the streams that carry them. */
    public static Fault cut(MessageType... types) {
        return of("cut", types);
    }

    /** Returns a fault that limits the bandwidth of a link. */
    public static Fault throttle(long bytesPerSecond) {
        return of("throttle").with("bytesPerSecond", Long.toString(bytesPerSecond));
    }

    /** Restricts this fault to messages from the given member. */
    public Fault from(String member) {
        return with("from", member);
    }

    /** Restricts this fault to messages to the given member. */
    public Fault to(String member) {
        return with("to", member);
    }

    /** Applies this fault to each matching message with the given probability, from 0 to 1. */
    public Fault withProbability(double probability) {
        return with("probability", Double.toString(probability));
    }

    /** Limits this fault to the given number of messages. */
    public Fault atMost(long messages) {
        return with("limit", Long.toString(messages));
    }

    private Fault with(String field, String value) {
        JsonObject changed = rule.deepCopy();
        changed.addProperty(field, value);
        return new Fault(changed);
    }

    JsonObject rule() {
        return rule;
    }

    @Override
    public String toString() {
        return rule.toString();
    }
}
