package dev.rafthttp.admin.json;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.net.PeerUrls;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Parses protobuf's JSON mapping, with errors that name the invalid field. Protobuf's own errors often omit the field,
 * and can name Java classes.
 */
public final class ProtoJson {
    private static final JsonFormat.Parser PARSER = JsonFormat.parser();
    private static final int MAX_VALUE_CHARACTERS = 64;
    private static final Set<String> ID_FIELDS = Set.of("from", "to", "member", "id");

    /** Matches a hexadecimal ID that is not also a valid decimal number. */
    private static final Pattern HEX_ID = Pattern.compile("(?i)(?!\\d+$)(?:0x)?([0-9a-f]{1,16})");

    private ProtoJson() {}

    /**
     * Sets the fields of a builder from a JSON object.
     *
     * @throws IllegalArgumentException if the object contains an unknown or invalid field
     */
    public static void merge(JsonObject json, Message.Builder target) {
        NumberLimits.check(json, target.getDescriptorForType());
        try {
            PARSER.merge(json.toString(), target);
        } catch (InvalidProtocolBufferException e) {
            checkFields("", json, target.getDescriptorForType());
            // Each field is valid by itself, so one is set under both of its names.
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    private static void checkFields(String prefix, JsonObject json, Descriptor type) {
        json.asMap().forEach((name, value) -> {
            FieldDescriptor field = type.getFields().stream()
                    .filter(each ->
                            each.getName().equals(name) || each.getJsonName().equals(name))
                    .findFirst()
                    .orElseThrow(() -> new IllegalArgumentException("unknown field " + LogText.quoted(prefix + name)
                            + " (supported: "
                            + type.getFields().stream()
                                    .map(FieldDescriptor::getJsonName)
                                    .collect(Collectors.joining(", "))
                            + ")"));
            if (value.isJsonNull()) {
                return;
            }
            if (!field.isRepeated()) {
                checkValue(prefix + name, value, field);
            } else if (value.isJsonArray()) {
                for (int i = 0; i < value.getAsJsonArray().size(); i++) {
                    checkValue(
                            prefix + name + "[" + i + "]",
                            value.getAsJsonArray().get(i),
                            field);
                }
            } else {
                throw invalid(prefix + name, value, "an array");
            }
        });
    }

    /** Checks the value of a singular field, or one element of a repeated field. */
    private static void checkValue(String path, JsonElement value, FieldDescriptor field) {
        if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE && value.isJsonObject()) {
            checkFields(path + ".", value.getAsJsonObject(), field.getMessageType());
            return;
        }
        try {
            PARSER.merge(
                    "{\"" + field.getName() + "\":" + (field.isRepeated() ? "[" + value + "]" : value) + "}",
                    DynamicMessage.newBuilder(field.getContainingType()));
        } catch (InvalidProtocolBufferException e) {
            throw field.getJavaType() == FieldDescriptor.JavaType.LONG
                    ? invalidNumber(path, value)
                    : invalid(path, value, expected(field));
        }
    }

    private static String expected(FieldDescriptor field) {
        return switch (field.getJavaType()) {
            case MESSAGE -> "an object";
            case BYTE_STRING -> "Base64";
            case BOOLEAN -> "true or false";
            case STRING -> "a string";
            case ENUM ->
                field.getEnumType().getValues().stream()
                        .map(EnumValueDescriptor::getName)
                        .collect(Collectors.joining(", ", "one of ", ""));
            default -> "a number";
        };
    }

    /** Returns the error for a 64-bit field. For a member ID in hexadecimal, it includes the decimal form. */
    static IllegalArgumentException invalidNumber(String path, JsonElement value) {
        Matcher hex = HEX_ID.matcher(value.isJsonPrimitive() ? value.getAsString() : "");
        String hint = ID_FIELDS.contains(path.substring(path.lastIndexOf('.') + 1)) && hex.matches()
                ? "; JSON messages use decimal IDs: for member " + hex.group(1) + ", write "
                        + Long.toUnsignedString(Long.parseUnsignedLong(hex.group(1), 16))
                : "";
        return invalid(path, value, "a decimal number below 2^64" + hint);
    }

    private static IllegalArgumentException invalid(String path, JsonElement value, String expected) {
        String text = LogText.shortened(PeerUrls.redact(value.toString()), MAX_VALUE_CHARACTERS);
        return new IllegalArgumentException("invalid " + path + " " + text + ": expected " + expected);
    }
}
