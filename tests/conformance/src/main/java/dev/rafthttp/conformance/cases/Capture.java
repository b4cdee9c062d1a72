package dev.rafthttp.conformance.cases;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rafthttp.conformance.wire.MessageType;
import dev.rafthttp.conformance.wire.Proto;
import dev.rafthttp.conformance.wire.StreamKind;
import dev.rafthttp.conformance.wire.Value;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.stream.StreamSupport;

/** The body of one stream that etcd wrote, and the messages that it was given to write. */
final class Capture {
    private static final Map<String, Integer> NUMBERS =
            Map.of("to", 2, "from", 3, "term", 4, "logTerm", 5, "index", 6, "commit", 8, "rejectHint", 11, "vote", 13);

    private final byte[] bytes;
    private final JsonObject json;

    private Capture(byte[] bytes, JsonObject json) {
        this.bytes = bytes;
        this.json = json;
    }

    /** The versions of etcd that wrote captures. */
    enum Version {
        V3_4("3.4", "3.4.23", "golden"),
        V3_6("3.6", "3.6.16", "golden-3.6"),
        V3_7("3.7", "3.7.3", "golden-3.7");

        private final String label;
        private final String release;
        private final String folder;

        Version(String label, String release, String folder) {
            this.label = label;
            this.release = release;
            this.folder = folder;
        }

        String label() {
            return label;
        }

        String release() {
            return release;
        }
    }

    static Capture load(Version version, String name) throws IOException {
        String path = "/" + version.folder + "/" + name;
        String text = new String(resource(path + ".json"), StandardCharsets.UTF_8);
        return new Capture(resource(path + ".bin"), JsonParser.parseString(text).getAsJsonObject());
    }

    private static byte[] resource(String path) throws IOException {
        try (InputStream in = Capture.class.getResourceAsStream(path)) {
            if (in == null) {
                throw new IOException("the capture " + path + " is missing");
            }
            return in.readAllBytes();
        }
    }

    byte[] bytes() {
        return bytes;
    }

    StreamKind kind() {
        return json.get("stream").getAsString().equals("msgapp") ? StreamKind.MSGAPP : StreamKind.MESSAGE;
    }

    /** The values of the messages that Raft gets. */
    List<String> values() {
        return StreamSupport.stream(json.getAsJsonArray("messages").spliterator(), false)
                .map(JsonElement::getAsJsonObject)
                .filter(message -> !type(message).isLocal())
                .map(message -> Value.of(message(message)))
                .toList();
    }

    private static MessageType type(JsonObject message) {
        return MessageType.valueOf(message.get("type").getAsString());
    }

    private static byte[] message(JsonObject message) {
        Proto fields = new Proto().varint(1, type(message).ordinal());
        NUMBERS.forEach((name, field) -> {
            if (message.has(name)) {
                fields.varint(field, number(message, name));
            }
        });
        for (JsonElement entry : message.getAsJsonArray("entries")) {
            fields.bytes(7, entry(entry.getAsJsonObject()));
        }
        return fields.varint(10, message.get("reject").getAsBoolean() ? 1 : 0)
                .bytes(12, bytes(message.get("context")))
                .toBytes();
    }

    private static byte[] entry(JsonObject entry) {
        return new Proto()
                .varint(
                        1,
                        List.of("EntryNormal", "EntryConfChange", "EntryConfChangeV2")
                                .indexOf(entry.get("type").getAsString()))
                .varint(2, number(entry, "term"))
                .varint(3, number(entry, "index"))
                .bytes(4, bytes(entry.get("data")))
                .toBytes();
    }

    private static long number(JsonObject object, String name) {
        return Long.parseUnsignedLong(object.get(name).getAsString());
    }

    private static byte[] bytes(JsonElement base64) {
        return base64 == null || base64.isJsonNull()
                ? Checks.NOTHING
                : Base64.getDecoder().decode(base64.getAsString());
    }
}
