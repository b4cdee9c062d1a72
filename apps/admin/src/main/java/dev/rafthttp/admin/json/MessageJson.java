package dev.rafthttp.admin.json;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.util.JsonFormat;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.LongConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Converts messages to and from JSON using protobuf's JSON mapping: field names as in raft.proto, 64-bit numbers as
 * decimal strings, and bytes as base64. {@link UnnamedFields} preserves the fields that the mapping omits.
 */
public final class MessageJson {
    public static final String CONTENT_TYPE = "application/json";

    private static final JsonFormat.Parser PARSER = JsonFormat.parser();

    /** Matches a hexadecimal ID that is not also a valid decimal number. */
    private static final Pattern HEX_ID = Pattern.compile("(?i)(?!\\d+$)(?:0x)?([0-9a-f]{1,16})");

    private MessageJson() {}

    /** Formats a message as one line. Unset fields are omitted. */
    public static String print(Message message) {
        return new MessageJsonEncoder().text("{").fields(message).text("}").remainingText();
    }

    /**
     * Formats a received message for delivery to the node. For a group message, the output starts with the {@code
     * group} and {@code member} fields.
     */
    public static String print(Envelope envelope) {
        return new MessageJsonEncoder()
                .text("{")
                .route(envelope)
                .fields(envelope.message())
                .text("}")
                .remainingText();
    }

    /**
     * Formats a message as the JSON fields of a tap or trace line. The output is the {@code message} field, preceded by
     * the {@code group}, {@code from} and {@code to} fields if the message belongs to a group.
     */
    public static String fields(RoutedMessage routed) {
        return appendFields(routed, new MessageJsonEncoder()).remainingText();
    }

    /** Appends the fields of a tap or trace line to an encoder, and returns the encoder. */
    public static MessageJsonEncoder appendFields(RoutedMessage routed, MessageJsonEncoder encoder) {
        String route = routed.isInGroup()
                ? "\"group\":\"" + Long.toUnsignedString(routed.group()) + "\",\"from\":\""
                        + Long.toHexString(routed.from()) + "\",\"to\":\"" + Long.toHexString(routed.to()) + "\","
                : "";
        return encoder.text(route + "\"message\":{").fields(routed.message()).text("}");
    }

    /**
     * Parses an outgoing message, which may contain {@code group} and {@code member} fields.
     *
     * @param sender the local member
     * @param reserve receives the additional heap bytes needed for unknown fields, which can far exceed the length of
     *     their text. It may throw to abort parsing
     * @throws IllegalArgumentException see {@link #parse(ByteBuffer)}
     */
    public static RoutedMessage parseSent(ByteBuffer utf8, MemberId sender, LongConsumer reserve) {
        JsonObject json = object(utf8);
        long group = removeNumber(json, "group");
        long member = removeNumber(json, "member");
        Message message = parse(json, reserve);
        return group == Envelope.NO_GROUP
                ? RoutedMessage.of(message)
                : new RoutedMessage(group, sender.value(), member == 0 ? message.getTo() : member, message);
    }

    /** Removes a field and returns its value, or 0 if it is absent. */
    private static long removeNumber(JsonObject json, String name) {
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
                    "invalid " + name + " " + abbreviated(text) + ": expected a decimal number below 2^64" + hint, e);
        }
    }

    /**
     * Parses a message.
     *
     * @param utf8 one JSON object
     * @throws IllegalArgumentException if the input is not valid JSON or contains an unknown or invalid field
     */
    public static Message parse(ByteBuffer utf8) {
        return parse(object(utf8), bytes -> {});
    }

    private static JsonObject object(ByteBuffer utf8) {
        JsonElement element = StrictJson.parse(utf8);
        if (!element.isJsonObject()) {
            throw new IllegalArgumentException("message is not a JSON object");
        }
        return element.getAsJsonObject();
    }

    private static Message parse(JsonObject json, LongConsumer reserve) {
        NumberLimits.check(json, Message.getDescriptor());
        UnnamedFields unnamed = UnnamedFields.extract(json, Message.getDescriptor(), reserve);
        Message.Builder message = Message.newBuilder();
        try {
            PARSER.merge(json.toString(), message);
            if (!unnamed.isEmpty()) {
                unnamed.addTo(message, json);
                // "unknownFields" may contain fields that are defined in raft.proto. The receiver would parse those as
                // ordinary fields, so parse the encoded message again to validate them.
                return Message.parseFrom(message.build().toByteString());
            }
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException(
                    "invalid raftpb.Message: " + e.getMessage()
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
     * Returns a hint with the decimal form of an ID that was written in hexadecimal.
     *
     * @param hex 1 to 16 hexadecimal digits
     */
    public static String decimalHint(String hex) {
        return "JSON messages use decimal IDs: for member " + hex + ", write "
                + Long.toUnsignedString(Long.parseUnsignedLong(hex, 16));
    }

    /** Truncates a client-supplied value and quotes it for an error message. */
    private static JsonPrimitive abbreviated(String text) {
        return new JsonPrimitive(text.length() > 64 ? text.substring(0, 64) + "…" : text);
    }
}
