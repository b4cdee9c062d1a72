package dev.rafthttp.admin.nemesis;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.MessageType;
import java.time.Duration;

/** Builds a fault rule in the format of {@code PUT /v1/faults}. */
record Rule(JsonObject json) {
    static Rule of(String action) {
        return new Rule(new JsonObject()).with("action", action);
    }

    static Rule drop() {
        return of("drop");
    }

    /** Keeps the messages until the run releases them, for which it uses the longest delay that a rule allows. */
    static Rule hold() {
        return of("delay").with("delay", "1h");
    }

    Rule from(MemberId member) {
        return with("from", member);
    }

    Rule to(MemberId member) {
        return with("to", member);
    }

    Rule votes() {
        JsonArray types = new JsonArray();
        types.add(MessageType.MsgVote.name());
        types.add(MessageType.MsgPreVote.name());
        json.add("types", types);
        return this;
    }

    Rule with(String field, Duration time) {
        return with(field, Math.max(1, time.toMillis()) + "ms");
    }

    Rule with(String field, Object value) {
        json.addProperty(field, value.toString());
        return this;
    }
}
