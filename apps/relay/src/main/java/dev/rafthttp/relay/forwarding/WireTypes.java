package dev.rafthttp.relay.forwarding;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.UnknownFieldSet;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;

/**
 * Finds encodings that etcd reads differently from the relay, such as a term as bytes. Java's protobuf keeps such a field as an
 * unknown one, and writes it again.
 *
 * <p>WIRE: up to 3.6, etcd cannot decode such a field, and on a msgapp stream that ends its process.
 */
public final class WireTypes {
    private static final int NO_FIELD = 0;

    private WireTypes() {}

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
