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

/** All peers, and all members that have been removed. It is the body of {@code PUT /v1/peers}. */
record PeerSet(List<NodePeer> peers, Set<MemberId> removed) {
    /**
     * Reads {@code {"peers": {"HEX": {"urls": […], "dialect": "push"}}, "removed": ["HEX", …]}}.
     *
     * @param usual the dialect of a peer without one
     * @throws IllegalArgumentException naming every error, with the value and what is expected
     */
    static PeerSet parse(JsonObject json, Dialect usual) {
        JsonFields fields = new JsonFields(json).only("peers", "removed");
        JsonObject byId = fields.field("peers", "an object of peers by ID", JsonElement::isJsonObject)
                .map(JsonElement::getAsJsonObject)
                .orElseGet(JsonObject::new);
        List<NodePeer> peers = new ArrayList<>();
        byId.asMap()
                .forEach((key, value) -> fields.parse("peers", new JsonPrimitive(key), "IDs", PathId::parse)
                        .flatMap(id -> fields.nested("peers." + key, value).map(peer -> NodePeer.read(id, peer, usual)))
                        .ifPresent(peers::add));
        Set<MemberId> removed = new LinkedHashSet<>(fields.list("removed", "IDs", PathId::parse));
        fields.validate();
        return new PeerSet(peers, removed);
    }
}
