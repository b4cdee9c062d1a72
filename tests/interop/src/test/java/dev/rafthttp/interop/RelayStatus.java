package dev.rafthttp.interop;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.util.Map;
import java.util.TreeMap;

/**
 * The message counters reported by a relay.
 *
 * @param undecodable the number of requests and streams that could not be decoded
 * @param flows the counters by directed link and message type, keyed by {@code FROM -> TO TYPE}
 */
record RelayStatus(long undecodable, Map<String, Flow> flows) {
    /**
     * The counters for one message type on one directed link.
     *
     * @param dropped the number of dropped messages, summed over all reasons
     */
    record Flow(long in, long out, long dropped) {}

    /** Parses the response to {@code GET /v1/status}. */
    static RelayStatus of(JsonObject status) {
        Map<String, Flow> flows = new TreeMap<>();
        for (JsonElement each : status.getAsJsonArray("directions")) {
            JsonObject direction = each.getAsJsonObject();
            String name = direction.get("from").getAsString() + " -> "
                    + direction.get("to").getAsString();
            direction
                    .getAsJsonObject("types")
                    .asMap()
                    .forEach((type, counts) -> flows.put(name + " " + type, flow(counts.getAsJsonObject())));
        }
        return new RelayStatus(
                status.get("decodeErrors").getAsLong() + status.get("corrupt").getAsLong(), flows);
    }

    private static Flow flow(JsonObject counts) {
        long dropped = counts.getAsJsonObject("dropped").asMap().values().stream()
                .mapToLong(JsonElement::getAsLong)
                .sum();
        return new Flow(counts.get("in").getAsLong(), counts.get("out").getAsLong(), dropped);
    }
}
