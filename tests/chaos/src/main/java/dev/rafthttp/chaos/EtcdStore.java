package dev.rafthttp.chaos;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** A client for etcd's JSON gateway, which encodes keys and values as Base64 and 64-bit integers as strings. */
record EtcdStore(Http http, String member) implements Store {
    private static final String FIRST_KEY = "\0";
    /** The {@code range_end} value for an unbounded range. */
    private static final String NO_END = "\0";

    @Override
    public String put(String key, String value) throws IOException, InterruptedException {
        JsonObject put = new JsonObject();
        put.addProperty("key", encoded(key));
        put.addProperty("value", encoded(value));
        post("/v3/kv/put", put);
        return member;
    }

    @Override
    public Read get(String key) throws IOException, InterruptedException {
        JsonObject range = new JsonObject();
        range.addProperty("key", encoded(key));
        return new Read(
                member, Optional.ofNullable(entries(post("/v3/kv/range", range)).get(key)));
    }

    @Override
    public Map<String, String> replica() throws IOException, InterruptedException {
        JsonObject range = new JsonObject();
        range.addProperty("key", encoded(FIRST_KEY));
        range.addProperty("range_end", encoded(NO_END));
        // Read from the local replica.
        range.addProperty("serializable", true);
        return entries(http.sendForAll(member, "POST", "/v3/kv/range", range.toString())
                .json("a JSON object"));
    }

    @Override
    public Status status() throws IOException, InterruptedException {
        JsonObject status = post("/v3/maintenance/status", new JsonObject());
        return new Status(
                String.valueOf(status.getAsJsonObject("header").get("member_id")),
                String.valueOf(status.get("leader")));
    }

    @Override
    public long term() throws IOException, InterruptedException {
        return post("/v3/maintenance/status", new JsonObject()).get("raftTerm").getAsLong();
    }

    private JsonObject post(String path, JsonObject body) throws IOException, InterruptedException {
        return http.send(member, "POST", path, body.toString()).json("a JSON object");
    }

    private static Map<String, String> entries(JsonObject range) {
        Map<String, String> entries = new HashMap<>();
        if (range.has("kvs")) {
            for (JsonElement kv : range.getAsJsonArray("kvs")) {
                JsonObject entry = kv.getAsJsonObject();
                entries.put(
                        decoded(entry.get("key").getAsString()),
                        decoded(entry.get("value").getAsString()));
            }
        }
        return entries;
    }

    private static String encoded(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }

    private static String decoded(String base64) {
        return new String(Base64.getDecoder().decode(base64), StandardCharsets.UTF_8);
    }
}
