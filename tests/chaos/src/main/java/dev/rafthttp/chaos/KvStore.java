package dev.rafthttp.chaos;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** A client for the requests of docs/guides/cluster-tests.md, which all example stores serve. */
record KvStore(Http http, String member) implements Store {
    private static final int NOT_FOUND = 404;

    @Override
    public String put(String key, String value) throws IOException, InterruptedException {
        return http.send(member, "PUT", "/kv/" + key, value).ok().member();
    }

    @Override
    public Read get(String key) throws IOException, InterruptedException {
        Http.Response response = http.send(member, "GET", "/kv/" + key, "");
        String value =
                response.status() == NOT_FOUND ? "" : response.ok().body().strip();
        return new Read(response.member(), Optional.of(value).filter(present -> !present.isEmpty()));
    }

    @Override
    public Map<String, String> replica() throws IOException, InterruptedException {
        String expected = "a JSON object of all keys, with their values as strings";
        Http.Response response = http.sendForAll(member, "GET", "/kv/", "").from(member);
        Map<String, String> entries = new HashMap<>();
        for (Map.Entry<String, JsonElement> entry : response.json(expected).entrySet()) {
            if (!entry.getValue().isJsonPrimitive()) {
                throw response.unexpected(expected);
            }
            entries.put(entry.getKey(), entry.getValue().getAsString());
        }
        return entries;
    }

    @Override
    public Status status() throws IOException, InterruptedException {
        String expected =
                "a JSON object with the fields \"id\" and \"leader\", such as {\"id\": \"a\", \"leader\": null}";
        Http.Response response = http.send(member, "GET", "/status", "").from(member);
        JsonObject status = response.json(expected);
        JsonElement id = status.get("id");
        JsonElement leader = status.get("leader");
        if (id == null || !id.isJsonPrimitive() || leader == null) {
            throw response.unexpected(expected);
        }
        return new Status(id.getAsString(), leader.isJsonPrimitive() ? leader.getAsString() : leader.toString());
    }

    // Only the differential tests, which run on our own stores, use the remaining requests.

    @Override
    public long term() throws IOException, InterruptedException {
        // The MicroRaft store's status includes a digest of the entire store.
        JsonObject status = http.sendForAll(member, "GET", "/status", "").json("a JSON object");
        return status.get(status.has("elections") ? "elections" : "term").getAsLong();
    }

    void add(Member added) throws IOException, InterruptedException {
        http.send(member, "PUT", "/members/" + added, "http://" + added.peerHost() + ":2380")
                .ok();
    }

    void remove(Member removed) throws IOException, InterruptedException {
        http.send(member, "DELETE", "/members/" + removed, "").ok();
    }

    /** Starts a leadership transfer without waiting for it to complete. */
    void transferLeadership(Member to) throws IOException, InterruptedException {
        http.send(member, "PUT", "/leader/" + to, "").ok();
    }
}
