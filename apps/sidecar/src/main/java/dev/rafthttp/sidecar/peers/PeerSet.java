package dev.rafthttp.sidecar.peers;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.http.PathId;
import dev.rafthttp.admin.json.JsonFields;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** The body of {@code PUT /v1/peers}: all peers and all removed members. */
record PeerSet(List<NodePeer> peers, Set<MemberId> removed) {
    /**
     * Parses {@code {"peers": {"HEX": {"urls": […], "dialect": "push"}}, "removed": ["HEX", …]}}.
     *
     * @param defaultDialect the dialect for peers that specify none
     * @throws IllegalArgumentException if any field is invalid; the message lists all errors
     */
    static PeerSet parse(JsonObject json, Dialect defaultDialect) {
        JsonFields fields = new JsonFields(json).only("peers", "removed");
        JsonObject byId = fields.field("peers", "an object that maps member IDs to peers", JsonElement::isJsonObject)
                .map(JsonElement::getAsJsonObject)
                .orElseGet(JsonObject::new);
        List<NodePeer> peers = new ArrayList<>();
        byId.asMap()
                .forEach((key, value) -> fields.parse("peers", new JsonPrimitive(key), "IDs", PathId::parse)
                        .flatMap(id -> fields.nested("peers." + key, value)
                                .map(peer -> NodePeer.read(id, peer, defaultDialect)))
                        .ifPresent(peers::add));
        Set<MemberId> removed = new LinkedHashSet<>(fields.list("removed", "IDs", PathId::parse));
        fields.validate();
        return new PeerSet(peers, removed);
    }
}
