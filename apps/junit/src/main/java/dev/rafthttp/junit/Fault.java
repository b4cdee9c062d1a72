package dev.rafthttp.junit;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.rafthttp.raftpb.MessageType;
import java.time.Duration;

/**
 * A fault in messages, as docs/guides/testing-with-faults.md describes it: {@code drop(MsgHeartbeat).from("a").to("b")}. Immutable: each method
 * returns another fault.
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

    /** Messages are lost. Without types, all are. */
    public static Fault drop(MessageType... types) {
        return of("drop", types);
    }

    /** Messages are late, and others overtake them. */
    public static Fault delay(Duration time, MessageType... types) {
        return of("delay", types).with("delay", time.toMillis() + "ms");
    }

    /** Messages arrive twice. */
    public static Fault duplicate(MessageType... types) {
        return of("duplicate", types);
    }

    /** Messages arrive after the ones that follow them. */
    public static Fault reorder(MessageType... types) {
        return of("reorder", types);
    }

    /** Messages are lost, and the streams that would carry them are closed. */
    public static Fault cut(MessageType... types) {
        return of("cut", types);
    }

    /** A link has only so many bytes per second. */
    public static Fault throttle(long bytesPerSecond) {
        return of("throttle").with("bytesPerSecond", Long.toString(bytesPerSecond));
    }

    /** Only messages from this member. */
    public Fault from(String member) {
        return with("from", member);
    }

    /** Only messages to this member. */
    public Fault to(String member) {
        return with("to", member);
    }

    /** Only a part of the messages: each one with this probability, from 0 to 1. */
    public Fault withProbability(double probability) {
        return with("probability", Double.toString(probability));
    }

    /** Only the first messages. */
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
