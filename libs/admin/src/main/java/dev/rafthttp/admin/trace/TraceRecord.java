package dev.rafthttp.admin.trace;

import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.json.MessageJson;
import dev.rafthttp.admin.json.RoutedMessage;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** A line of a trace. The tap records only messages, and the nemesis adds what it did to them. */
public sealed interface TraceRecord {
    /** Returns the line, without a line break. */
    String toJson();

    /** The members' names, and the report of the run that wrote the trace. */
    record Header(Map<MemberId, String> names, String report) implements TraceRecord {
        @Override
        public String toJson() {
            JsonObject byId = new JsonObject();
            new TreeMap<>(names).forEach((id, name) -> byId.addProperty(id.toString(), name));
            return "{\"names\":" + byId + ",\"report\":" + new JsonPrimitive(report) + "}";
        }
    }

    /** A message, with the action of the fault rule that was applied to it, if any. */
    record Sent(long epochMillis, RoutedMessage routed, Optional<String> fault) implements TraceRecord {
        @Override
        public String toJson() {
            String action = fault.map(label -> "\"fault\":" + new JsonPrimitive(label) + ",")
                    .orElse("");
            return timed(epochMillis, action + MessageJson.fields(routed));
        }
    }

    /** The end of the current step, and the beginning of the described one, if any. */
    record StepChange(long epochMillis, Optional<String> step) implements TraceRecord {
        @Override
        public String toJson() {
            return timed(
                    epochMillis,
                    "\"step\":"
                            + step.map(text -> new JsonPrimitive(text).toString())
                                    .orElse("null"));
        }
    }

    private static String timed(long epochMillis, String fields) {
        return "{\"time\":\"" + Instant.ofEpochMilli(epochMillis) + "\"," + fields + "}";
    }
}
