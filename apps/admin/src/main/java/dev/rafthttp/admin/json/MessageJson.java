package dev.rafthttp.admin.json;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.util.JsonFormat;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.sidecarclient.internal.NodeFrames;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Converts a message into JSON and back, by protobuf's JSON mapping: field names as in raft.proto, 64-bit numbers as
 * decimal strings, bytes as base64. {@link UnnamedFields} adds what the mapping leaves out, so that no value is lost.
 */
public final class MessageJson {
    /** The media type. */
    public static final String CONTENT_TYPE = "application/json";

    private static final JsonFormat.Parser PARSER = JsonFormat.parser();

    /** An ID that cannot be decimal. */
    private static final Pattern HEX_ID = Pattern.compile("(?i)(?!\\d+$)(?:0x)?([0-9a-f]{1,16})");

    private MessageJson() {}

    /** Writes a message on one line. Fields that are not set are left out. */
    public static String print(Message message) {
        return new MessageJsonEncoder().text("{").fields(message).text("}").remainingText();
    }

    /** Writes a received message as the node gets it: in a group, with {@code group} and the sending {@code member} first. */
    public static String print(Envelope envelope) {
        return new MessageJsonEncoder()
                .text("{")
                .route(envelope)
                .fields(envelope.message())
                .text("}")
                .remainingText();
    }

    /** Writes the fields of a line of the tap or of a trace: in a group {@code group}, {@code from} and {@code to}; then {@code message}. */
    public static String fields(RoutedMessage routed) {
        return appendFields(routed, new MessageJsonEncoder()).remainingText();
    }

    /** Appends the same {@link #fields} to an encoder, and returns it. */
    public static MessageJsonEncoder appendFields(RoutedMessage routed, MessageJsonEncoder encoder) {
        String route = routed.isInGroup()
                ? "\"group\":\"" + Long.toUnsignedString(routed.group()) + "\",\"from\":\""
                        + Long.toHexString(routed.from()) + "\",\"to\":\"" + Long.toHexString(routed.to()) + "\","
                : "";
        return encoder.text(route + "\"message\":{").fields(routed.message()).text("}");
    }

    /**
     * Reads a message that a node sends, which may have {@code group} and {@code member} among its fields.
     *
     * @param sender this member
     * @throws IllegalArgumentException as {@link #parse(ByteBuffer)}
     */
    public static RoutedMessage parseSent(ByteBuffer utf8, MemberId sender) {
        JsonObject json = object(utf8);
        long group = takeNumber(json, "group");
        long member = takeNumber(json, "member");
        Message message = parse(json);
        return group == Envelope.NO_GROUP
                ? RoutedMessage.of(message)
                : new RoutedMessage(group, sender.value(), NodeFrames.addressee(group, member, message), message);
    }

    /** Removes a field, and returns its value; 0 if there is none. */
    private static long takeNumber(JsonObject json, String name) {
        JsonElement value = json.remove(name);
        if (value == null || value.isJsonNull()) {
            return 0;
        }
        String text = value.isJsonPrimitive() ? value.getAsString() : value.toString();
        try {
            return Long.parseUnsignedLong(text);
        } catch (NumberFormatException e) {
            Matcher hex = HEX_ID.matcher(text);
            String hint = name.equals("member") && hex.matches() ? "; " + decimalHint(hex.group(1)) : "";
            throw new IllegalArgumentException(
                    "not a message of a group: \"" + name + "\" is " + abbreviated(text)
                            + ": expected a decimal number below 2^64" + hint,
                    e);
        }
    }

    /**
     * Reads a message.
     *
     * @param utf8 one JSON object
     * @throws IllegalArgumentException if the bytes are not JSON, or if a message has no such field. It names the place
     *     or the field
     */
    public static Message parse(ByteBuffer utf8) {
        return parse(object(utf8));
    }

    private static JsonObject object(ByteBuffer utf8) {
        JsonElement element = StrictJson.parse(utf8);
        if (!element.isJsonObject()) {
            throw new IllegalArgumentException("not a JSON object");
        }
        return element.getAsJsonObject();
    }

    private static Message parse(JsonObject json) {
        UnnamedFields unnamed = UnnamedFields.take(json, Message.getDescriptor());
        Message.Builder message = Message.newBuilder();
        try {
            PARSER.merge(json.toString(), message);
            if (!unnamed.isEmpty()) {
                unnamed.addTo(message, json);
                // "unknownFields" may hold fields that raft.proto does name. The receiver will see these as ordinary
                // fields, so the checks before sending must see them in the same way.
                return Message.parseFrom(message.build().toByteString());
            }
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException(
                    "not a raftpb.Message: " + e.getMessage()
                            + hexId(json).map(id -> "; " + decimalHint(id)).orElse(""),
                    e);
        }
        return message.build();
    }

    private static Optional<String> hexId(JsonObject message) {
        return Stream.of(message.get("to"), message.get("from"))
                .filter(id -> id != null && id.isJsonPrimitive())
                .map(id -> HEX_ID.matcher(id.getAsString()))
                .filter(Matcher::matches)
                .map(id -> id.group(1))
                .findFirst();
    }

    /**
     * Says what to write in a message in the place of an ID as it is written everywhere else.
     *
     * @param hex 1 to 16 hexadecimal digits
     */
    public static String decimalHint(String hex) {
        return "IDs are decimal in a JSON message: for member " + hex + ", write "
                + Long.toUnsignedString(Long.parseUnsignedLong(hex, 16));
    }

    /** A value of the client's for an error, as a JSON string of limited length. */
    private static JsonPrimitive abbreviated(String text) {
        return new JsonPrimitive(text.length() > 64 ? text.substring(0, 64) + "…" : text);
    }
}
