package dev.rafthttp.admin.json;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.Message;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.UnknownFieldSet;
import java.io.IOException;
import java.util.Base64;
import java.util.IdentityHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Preserves fields that raft.proto does not define, such as fields 14 to 16 of raft-rs. In JSON, the wire bytes of
 * these fields are base64-encoded in the {@code "unknownFields"} property of the message or nested message that
 * contains them. An unknown enum value is written as a number, as in {@code "type": 99}.
 */
final class UnnamedFields {
    /** The JSON key for unknown fields. No field in raft.proto has this name. */
    static final String NAME = "unknownFields";

    private final IdentityHashMap<JsonObject, UnknownFieldSet> byObject = new IdentityHashMap<>();

    private UnnamedFields() {}

    /**
     * Returns the numeric value of an enum field that is set to a single unknown constant, or null otherwise. Proto2
     * stores such values in the unknown fields.
     */
    static @Nullable Integer enumNumber(MessageOrBuilder message, FieldDescriptor field) {
        UnknownFieldSet.Field values = message.getUnknownFields().getField(field.getNumber());
        if (field.getJavaType() != JavaType.ENUM
                || message.hasField(field)
                || values.getVarintList().size() != 1) {
            return null;
        }
        long value = values.getVarintList().get(0);
        UnknownFieldSet.Field alone =
                UnknownFieldSet.Field.newBuilder().addVarint(value).build();
        return value == (int) value && values.equals(alone) ? (Integer) (int) value : null;
    }

    /**
     * Removes the unknown fields from a JSON message, leaving standard protobuf JSON.
     *
     * @throws IllegalArgumentException if {@code "unknownFields"} is not base64-encoded protobuf data
     */
    static UnnamedFields extract(JsonObject json, Descriptor type) {
        UnnamedFields extracted = new UnnamedFields();
        extracted.extractFrom(json, type);
        return extracted;
    }

    private void extractFrom(JsonObject json, Descriptor type) {
        UnknownFieldSet.Builder unnamed = UnknownFieldSet.newBuilder();
        if (json.has(NAME)) {
            unnamed.mergeFrom(parse(json.remove(NAME)));
        }
        for (FieldDescriptor field : type.getFields()) {
            String name = json.has(field.getName()) ? field.getName() : field.getJsonName();
            JsonElement value = json.get(name);
            if (value == null) {
                continue;
            }
            if (field.getJavaType() == JavaType.ENUM) {
                Integer number = number(value);
                if (number != null && field.getEnumType().findValueByNumber(number) == null) {
                    json.remove(name);
                    unnamed.mergeField(
                            field.getNumber(),
                            UnknownFieldSet.Field.newBuilder().addVarint(number).build());
                }
            } else if (field.getJavaType() == JavaType.MESSAGE) {
                for (JsonElement each : value.isJsonArray() ? value.getAsJsonArray() : List.of(value)) {
                    if (each.isJsonObject()) {
                        extractFrom(each.getAsJsonObject(), field.getMessageType());
                    }
                }
            }
        }
        UnknownFieldSet all = unnamed.build();
        if (!all.asMap().isEmpty()) {
            byObject.put(json, all);
        }
    }

    private static @Nullable Integer number(JsonElement value) {
        if (!(value instanceof JsonPrimitive primitive) || !primitive.isNumber()) {
            return null;
        }
        try {
            return primitive.getAsBigDecimal().intValueExact();
        } catch (ArithmeticException | NumberFormatException e) {
            // Let the protobuf JSON parser report the error.
            return null;
        }
    }

    private static UnknownFieldSet parse(JsonElement value) {
        try {
            return UnknownFieldSet.parseFrom(Base64.getDecoder().decode(value.getAsString()));
        } catch (IOException | IllegalArgumentException | IllegalStateException | UnsupportedOperationException e) {
            throw new IllegalArgumentException(
                    "invalid " + NAME + " " + value + ": expected base64-encoded protobuf fields", e);
        }
    }

    boolean isEmpty() {
        return byObject.isEmpty();
    }

    /**
     * Adds the extracted fields to a message.
     *
     * @param json the JSON object that the message was parsed from, after its unknown fields were extracted
     */
    void addTo(Message.Builder message, JsonObject json) {
        UnknownFieldSet unnamed = byObject.get(json);
        if (unnamed != null) {
            message.mergeUnknownFields(unnamed);
        }
        for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
            if (field.getJavaType() != JavaType.MESSAGE) {
                continue;
            }
            JsonElement value = json.get(json.has(field.getName()) ? field.getName() : field.getJsonName());
            if (value != null && value.isJsonArray()) {
                for (int i = 0; i < value.getAsJsonArray().size(); i++) {
                    addTo(
                            message.getRepeatedFieldBuilder(field, i),
                            value.getAsJsonArray().get(i).getAsJsonObject());
                }
            } else if (value != null && value.isJsonObject()) {
                addTo(message.getFieldBuilder(field), value.getAsJsonObject());
            }
        }
    }
}
