package dev.rafthttp.relay.forwarding;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.WireFormat;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Finds encodings that etcd reads differently from the relay, such as a term as bytes. Java's protobuf keeps such a field as an
 * unknown one, and writes it again.
 *
 * <p>WIRE: up to 3.6, etcd cannot decode such a field, and on a msgapp stream that ends its process.
 */
public final class WireTypes {
    private static final int NO_FIELD = 0;
    private static final int LONGEST_VARINT = 10;

    private WireTypes() {}

    /**
     * Whether the bytes of a message that Java has parsed have a number that Go reads differently, such as a tag
     * or a length of more than 32 bits, whose higher bits Java discards. It matters where the bytes themselves are passed on.
     */
    static boolean areAmbiguous(ByteString message) {
        try {
            return areAmbiguous(message.newCodedInput(), Message.getDescriptor());
        } catch (IOException e) {
            return true;
        }
    }

    /** @param type null within an unknown group */
    private static boolean areAmbiguous(CodedInputStream in, @Nullable Descriptor type) throws IOException {
        while (!in.isAtEnd()) {
            long wide = in.readRawVarint64();
            if (wide >>> Integer.SIZE != 0) {
                return true;
            }
            int tag = (int) wide;
            switch (WireFormat.getTagWireType(tag)) {
                case WireFormat.WIRETYPE_END_GROUP -> {
                    return false;
                }
                case WireFormat.WIRETYPE_START_GROUP -> {
                    if (areAmbiguous(in, null)) {
                        return true;
                    }
                }
                case WireFormat.WIRETYPE_LENGTH_DELIMITED -> {
                    if (isAmbiguousPart(
                            in, type == null ? null : type.findFieldByNumber(WireFormat.getTagFieldNumber(tag)))) {
                        return true;
                    }
                }
                case WireFormat.WIRETYPE_VARINT -> {
                    if (isAmbiguousNumber(in)) {
                        return true;
                    }
                }
                default -> in.skipField(tag);
            }
        }
        return false;
    }

    /** protobuf-java 3.25 sets the highest bit of every number of ten bytes, and Go takes it from the tenth. */
    private static boolean isAmbiguousNumber(CodedInputStream in) throws IOException {
        for (int i = 1; i < LONGEST_VARINT; i++) {
            if (in.readRawByte() >= 0) {
                return false;
            }
        }
        return in.readRawByte() != 1;
    }

    private static boolean isAmbiguousPart(CodedInputStream in, @Nullable FieldDescriptor field) throws IOException {
        long length = in.readRawVarint64();
        if (length != (int) length) {
            return true;
        }
        if (field == null || field.getType() != FieldDescriptor.Type.MESSAGE) {
            in.skipRawBytes((int) length);
            return false;
        }
        int outer = in.pushLimit((int) length);
        boolean isAmbiguous = areAmbiguous(in, field.getMessageType());
        in.popLimit(outer);
        return isAmbiguous;
    }

    /** Whether a message, or any of its parts, has a field of the wrong wire type. Allocates nothing without unknown fields. */
    public static boolean areWrong(Message message) {
        // WIRE: raft-rs has a number in field 14 of its votes, where raftpb has messages. etcd survives it outside of a
        // MsgApp.
        return areWrong(message, message.getType() == MessageType.MsgApp ? NO_FIELD : Message.RESPONSES_FIELD_NUMBER);
    }

    private static boolean areWrong(Message message, int exceptField) {
        boolean wrong =
                hasWrongField(message, exceptField) || (message.hasSnapshot() && areWrong(message.getSnapshot()));
        for (int i = 0; i < message.getEntriesCount() && !wrong; i++) {
            wrong = hasWrongField(message.getEntries(i));
        }
        for (int i = 0; i < message.getResponsesCount() && !wrong; i++) {
            wrong = areWrong(message.getResponses(i), NO_FIELD);
        }
        return wrong;
    }

    private static boolean areWrong(Snapshot snapshot) {
        return hasWrongField(snapshot)
                || hasWrongField(snapshot.getMetadata())
                || hasWrongField(snapshot.getMetadata().getConfState());
    }

    private static boolean hasWrongField(MessageOrBuilder part) {
        return hasWrongField(part, NO_FIELD);
    }

    private static boolean hasWrongField(MessageOrBuilder part, int exceptField) {
        UnknownFieldSet unknown = part.getUnknownFields();
        return !unknown.equals(UnknownFieldSet.getDefaultInstance())
                && part.getDescriptorForType().getFields().stream()
                        .anyMatch(known -> unknown.hasField(known.getNumber())
                                && known.getNumber() != exceptField
                                && (hasValue(part, known) || !isNewValue(known, unknown.getField(known.getNumber()))));
    }

    /** Of a known and an unknown value of one enum, Java takes the known one, and Go the last. */
    private static boolean hasValue(MessageOrBuilder part, FieldDescriptor known) {
        return !known.isRepeated() && part.hasField(known);
    }

    /** Protobuf also keeps the value of an enum that it does not know among the unknown fields. */
    private static boolean isNewValue(FieldDescriptor known, UnknownFieldSet.Field field) {
        return known.getType() == FieldDescriptor.Type.ENUM
                && field.getLengthDelimitedList().isEmpty()
                && field.getFixed32List().isEmpty()
                && field.getFixed64List().isEmpty()
                && field.getGroupList().isEmpty();
    }
}
