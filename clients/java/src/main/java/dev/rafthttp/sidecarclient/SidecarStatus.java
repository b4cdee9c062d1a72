package dev.rafthttp.sidecarclient;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;

/**
 * The subset of the sidecar's status that is relevant to a node.
 *
 * @param member the sidecar's member ID
 * @param cluster the sidecar's cluster ID
 * @param peers the configured peers
 * @param active the peers that are currently reachable
 */
public record SidecarStatus(MemberId member, ClusterId cluster, Set<MemberId> peers, Set<MemberId> active) {

    public SidecarStatus {
        peers = Set.copyOf(peers);
        active = Set.copyOf(active);
    }

    /**
     * Parses a {@code GET /v1/status} response.
     *
     * @throws IOException if the response is malformed
     */
    static SidecarStatus parse(String json) throws IOException {
        try {
            JsonObject status = JsonParser.parseString(json).getAsJsonObject();
            Set<MemberId> peers = new HashSet<>();
            Set<MemberId> active = new HashSet<>();
            for (JsonElement each : field(status, "peers").getAsJsonArray()) {
                JsonObject peer = each.getAsJsonObject();
                MemberId id = MemberId.parse(field(peer, "id").getAsString());
                peers.add(id);
                if (peer.has("activeSince")) {
                    active.add(id);
                }
            }
            return new SidecarStatus(
                    MemberId.parse(field(status, "member").getAsString()),
                    ClusterId.parse(field(status, "cluster").getAsString()),
                    peers,
                    active);
        } catch (JsonParseException | IllegalStateException | IllegalArgumentException e) {
            throw new IOException("invalid status response from the sidecar: " + json, e);
        }
    }

    private static JsonElement field(JsonObject object, String name) {
        JsonElement value = object.get(name);
        if (value == null) {
            throw new IllegalArgumentException("missing field " + name);
        }
        return value;
    }
}
