package dev.rafthttp.admin.json;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.UnknownFieldSet;
import java.util.Base64;
import java.util.IdentityHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The fields of a message that raft.proto does not name, such as fields 14 to 16 of raft-rs. In JSON, a message has
 * them as {@code "unknownFields"}, which is base64 of their bytes on the wire. This also applies to each message within
 * a message. An enum's value without a name is written as its number, as in {@code "type": 99}.
 */
final class UnnamedFields {
    /** No field of raft.proto has this name. */
    static final String NAME = "unknownFields";

    private final IdentityHashMap<JsonObject, UnknownFieldSet> byObject = new IdentityHashMap<>();

    private UnnamedFields() {}

    /**
     * The number of an enum's value without a name, if the field has no other value. Proto2 keeps it among the unknown
     * fields.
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
     * Takes these fields out of a message's JSON. What is left is protobuf's own mapping.
     *
     * @throws IllegalArgumentException if {@code "unknownFields"} is not base64 of fields
     */
    static UnnamedFields take(JsonObject json, Descriptor type) {
        UnnamedFields taken = new UnnamedFields();
        taken.takeFrom(json, type);
        return taken;
    }

    private void takeFrom(JsonObject json, Descriptor type) {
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
                        takeFrom(each.getAsJsonObject(), field.getMessageType());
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
            // Protobuf's mapping will tell what is wrong with it.
            return null;
        }
    }

    private static UnknownFieldSet parse(JsonElement value) {
        try {
            return UnknownFieldSet.parseFrom(Base64.getDecoder().decode(value.getAsString()));
        } catch (InvalidProtocolBufferException | RuntimeException e) {
            throw new IllegalArgumentException(
                    "not a raftpb.Message: " + NAME + " is " + value + ", not base64 of fields as they are on the wire",
                    e);
        }
    }

    boolean isEmpty() {
        return byObject.isEmpty();
    }

    /**
     * Adds these fields to a message.
     *
     * @param json the object from which they were taken, and from which the message was then read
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
