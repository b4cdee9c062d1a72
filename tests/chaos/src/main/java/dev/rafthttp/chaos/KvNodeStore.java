package dev.rafthttp.chaos;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** A client for the demo key-value store, {@code rafthttp node}. */
record KvNodeStore(Http http, URI url) implements Store {
    private static final int NOT_FOUND = 404;

    @Override
    public void put(String key, String value) throws IOException, InterruptedException {
        Http.ok(http.put(url.resolve("/kv/" + key), value));
    }

    @Override
    public Optional<String> get(String key) throws IOException, InterruptedException {
        HttpResponse<String> response = http.get(url.resolve("/kv/" + key));
        return response.statusCode() == NOT_FOUND
                ? Optional.empty()
                : Optional.of(Http.ok(response).body());
    }

    @Override
    public Replica replica() throws IOException, InterruptedException {
        JsonObject all = Http.json(http.getAll(url.resolve("/kv/")));
        Map<String, String> entries = new HashMap<>();
        for (Map.Entry<String, JsonElement> entry :
                all.getAsJsonObject("entries").entrySet()) {
            byte[] value = Base64.getDecoder().decode(entry.getValue().getAsString());
            entries.put(entry.getKey(), new String(value, StandardCharsets.UTF_8));
        }
        return new Replica(all.get("appliedIndex").getAsLong(), entries);
    }

    @Override
    public boolean isLeader() throws IOException, InterruptedException {
        JsonObject status = Http.json(http.get(url.resolve("/status")));
        return status.get("member").equals(status.get("leader"));
    }

    @Override
    public long term() throws IOException, InterruptedException {
        // Use the long timeout because the status includes a digest of the entire store.
        return Http.json(http.getAll(url.resolve("/status"))).get("term").getAsLong();
    }
}
