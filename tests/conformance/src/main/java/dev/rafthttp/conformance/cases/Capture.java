package dev.rafthttp.conformance.cases;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.rafthttp.conformance.wire.RaftMessage;
import dev.rafthttp.conformance.wire.StreamKind;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.EntryType;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.stream.StreamSupport;

/** A stream body captured from etcd, together with the messages that it encodes. */
final class Capture {

    private final byte[] bytes;
    private final JsonObject json;

    private Capture(byte[] bytes, JsonObject json) {
        this.bytes = bytes;
        this.json = json;
    }

    /** The etcd versions for which captures exist. */
    enum Version {
        V3_4("3.4", "3.4.23", "golden"),
        V3_6("3.6", "3.6.16", "golden-3.6"),
        V3_7("3.7", "3.7.3", "golden-3.7");

        private final String label;
        private final String release;
        private final String directory;

        Version(String label, String release, String directory) {
            this.label = label;
            this.release = release;
            this.directory = directory;
        }

        String label() {
            return label;
        }

        String release() {
            return release;
        }
    }

    static Capture load(Version version, String name) throws IOException {
        String path = "/" + version.directory + "/" + name;
        String text = new String(resource(path + ".json"), StandardCharsets.UTF_8);
        return new Capture(resource(path + ".bin"), JsonParser.parseString(text).getAsJsonObject());
    }

    private static byte[] resource(String path) throws IOException {
        try (InputStream in = Capture.class.getResourceAsStream(path)) {
            if (in == null) {
                throw new IOException("capture not found: " + path);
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

    /** Returns the text form of each message that must be delivered to Raft. */
    List<String> values() {
        return StreamSupport.stream(json.getAsJsonArray("messages").spliterator(), false)
                .map(JsonElement::getAsJsonObject)
                .filter(message -> !RaftMessage.isLocal(type(message)))
                .map(message -> RaftMessage.describe(message(message)))
                .toList();
    }

    private static MessageType type(JsonObject message) {
        return MessageType.valueOf(message.get("type").getAsString());
    }

    private static byte[] message(JsonObject json) {
        Message.Builder message = Message.newBuilder()
                .setType(type(json))
                .setTo(number(json, "to"))
                .setFrom(number(json, "from"))
                .setTerm(number(json, "term"))
                .setLogTerm(number(json, "logTerm"))
                .setIndex(number(json, "index"))
                .setCommit(number(json, "commit"))
                .setReject(json.get("reject").getAsBoolean())
                .setRejectHint(number(json, "rejectHint"))
                .setContext(bytes(json.get("context")))
                .setVote(number(json, "vote"));
        for (JsonElement element : json.getAsJsonArray("entries")) {
            JsonObject entry = element.getAsJsonObject();
            message.addEntries(Entry.newBuilder()
                    .setType(EntryType.valueOf(entry.get("type").getAsString()))
                    .setTerm(number(entry, "term"))
                    .setIndex(number(entry, "index"))
                    .setData(bytes(entry.get("data"))));
        }
        return message.build().toByteArray();
    }

    private static long number(JsonObject object, String name) {
        return object.has(name) ? Long.parseUnsignedLong(object.get(name).getAsString()) : 0;
    }

    private static ByteString bytes(JsonElement base64) {
        return base64 == null || base64.isJsonNull()
                ? ByteString.EMPTY
                : ByteString.copyFrom(Base64.getDecoder().decode(base64.getAsString()));
    }
}
