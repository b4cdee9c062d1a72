package dev.rafthttp.admin.json;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import java.nio.ByteBuffer;

/**
 * Converts messages to and from JSON using protobuf's JSON mapping: field names as in raft.proto, 64-bit numbers as
 * decimal strings, and bytes as base64. {@link UnnamedFields} preserves the fields that the mapping omits.
 */
public final class MessageJson {
    public static final String CONTENT_TYPE = "application/json";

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
     * Parses an outgoing message, which may contain {@code group} and {@code member} fields. Outside a group, {@code
     * from} defaults to the sender.
     *
     * @param json the message, which this method modifies
     * @throws IllegalArgumentException if a field is unknown or invalid, or the message has no recipient
     */
    public static RoutedMessage parseSent(JsonObject json, MemberId sender) {
        long group = removeNumber(json, "group");
        long member = removeNumber(json, "member");
        Message message = parse(json);
        if (member == 0 && message.getTo() == 0) {
            throw new IllegalArgumentException("missing field to: specify the recipient's ID, which cannot be 0");
        }
        if (group == Envelope.NO_GROUP && !message.hasFrom()) {
            message = message.toBuilder().setFrom(sender.value()).build();
        }
        return new RoutedMessage(group, sender.value(), member == 0 ? message.getTo() : member, message);
    }

    /** Removes a field and returns its value, or 0 if it is absent. */
    private static long removeNumber(JsonObject json, String name) {
        JsonElement value = json.remove(name);
        if (value == null || value.isJsonNull()) {
            return 0;
        }
        try {
            return Long.parseUnsignedLong(value.isJsonPrimitive() ? value.getAsString() : "");
        } catch (NumberFormatException e) {
            throw ProtoJson.invalidNumber(name, value);
        }
    }

    /**
     * Parses a message.
     *
     * @param utf8 one JSON object
     * @throws IllegalArgumentException if the input is not valid JSON or contains an unknown or invalid field
     */
    public static Message parse(ByteBuffer utf8) {
        if (StrictJson.parse(utf8) instanceof JsonObject json) {
            return parse(json);
        }
        throw new IllegalArgumentException("message is not a JSON object");
    }

    private static Message parse(JsonObject json) {
        UnnamedFields unnamed = UnnamedFields.extract(json, Message.getDescriptor());
        Message.Builder message = Message.newBuilder();
        ProtoJson.merge(json, message);
        if (unnamed.isEmpty()) {
            return message.build();
        }
        unnamed.addTo(message, json);
        try {
            // "unknownFields" may contain fields that are defined in raft.proto. The receiver would parse those as
            // ordinary fields, so parse the encoded message again to validate them.
            return Message.parseFrom(message.build().toByteString());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("invalid unknownFields: " + e.getMessage(), e);
        }
    }
}
