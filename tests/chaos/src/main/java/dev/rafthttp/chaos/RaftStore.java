package dev.rafthttp.chaos;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpResponse;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * A client for the stores in {@code examples/}. Reads are linearizable, so they reflect all earlier writes. Only
 * a full dump of the sharded store may be stale.
 */
record RaftStore(Http http, URI url) implements Store {
    /** A placeholder for the log position. The tests write each key once, so comparing the entries is sufficient. */
    private static final long NO_POSITION = 0;

    @Override
    public void put(String key, String value) throws IOException, InterruptedException {
        Http.ok(http.put(url.resolve("/kv/" + key), value));
    }

    /** Reads a key. The store does not distinguish an empty value from a missing key. */
    @Override
    public Optional<String> get(String key) throws IOException, InterruptedException {
        HttpResponse<String> response = Http.ok(http.get(url.resolve("/kv/" + key)));
        return Optional.of(response.body()).filter(value -> !value.isEmpty());
    }

    @Override
    public Replica replica() throws IOException, InterruptedException {
        JsonObject all = Http.json(http.getAll(url.resolve("/kv/")));
        Map<String, String> entries = new HashMap<>();
        for (Map.Entry<String, JsonElement> entry : all.entrySet()) {
            entries.put(entry.getKey(), entry.getValue().getAsString());
        }
        return new Replica(NO_POSITION, entries);
    }

    @Override
    public boolean isLeader() throws IOException, InterruptedException {
        JsonObject status = Http.json(http.get(url.resolve("/status")));
        return status.get("id").equals(status.get("leader"));
    }

    @Override
    public long term() throws IOException, InterruptedException {
        JsonObject status = Http.json(http.get(url.resolve("/status")));
        return status.get(status.has("elections") ? "elections" : "term").getAsLong();
    }

    void add(Member member) throws IOException, InterruptedException {
        Http.ok(http.put(url.resolve("/members/" + member.name()), "http://" + member.peerHost() + ":2380"));
    }

    void remove(Member member) throws IOException, InterruptedException {
        Http.ok(http.delete(url.resolve("/members/" + member.name())));
    }

    /** Starts a leadership transfer without waiting for it to complete. */
    void transferLeadership(Member to) throws IOException, InterruptedException {
        Http.ok(http.put(url.resolve("/leader/" + to.name()), ""));
    }
}
