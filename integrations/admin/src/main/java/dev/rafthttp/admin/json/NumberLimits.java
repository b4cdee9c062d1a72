package dev.rafthttp.admin.json;

import com.google.gson.JsonElement;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import dev.rafthttp.internal.log.LogText;
import java.math.BigDecimal;
import java.util.Map;

/**
 * Rejects numbers that are too expensive for protobuf's JSON parser. The parser expands a number before it checks the
 * range, so {@code 1e500000000} would take minutes and hundreds of megabytes.
 */
final class NumberLimits {
    /**
     * The limit for both the length of a number's text and the magnitude of its exponent. A 64-bit number has at most
     * 20 digits.
     */
    private static final int MAX_DIGITS = 64;

    private NumberLimits() {}

    /** @throws IllegalArgumentException if a numeric field of the message or of a nested message exceeds the limit */
    static void check(JsonElement message, Descriptor type) {
        if (!message.isJsonObject()) {
            return;
        }
        for (Map.Entry<String, JsonElement> property : message.getAsJsonObject().entrySet()) {
            for (FieldDescriptor field : type.getFields()) {
                if (field.getName().equals(property.getKey())
                        || field.getJsonName().equals(property.getKey())) {
                    check(property.getValue(), field);
                }
            }
        }
    }

    private static void check(JsonElement value, FieldDescriptor field) {
        // Check arrays even in singular fields, because Gson converts an array of one element to that element.
        if (value.isJsonArray()) {
            value.getAsJsonArray().forEach(element -> check(element, field));
            return;
        }
        switch (field.getJavaType()) {
            case MESSAGE -> check(value, field.getMessageType());
            case INT, LONG, ENUM -> {
                if (value.isJsonPrimitive() && isExcessive(value.getAsString())) {
                    throw new IllegalArgumentException("invalid " + field.getName() + " "
                            + LogText.quoted(value.getAsString()) + ": the value is out of range");
                }
            }
            default -> {}
        }
    }

    private static boolean isExcessive(String number) {
        try {
            return number.length() > MAX_DIGITS || Math.abs((long) new BigDecimal(number).scale()) > MAX_DIGITS;
        } catch (NumberFormatException e) {
            // The value is not a number. It is either an enum name or invalid input that protobuf's parser will reject.
            return false;
        }
    }
}
