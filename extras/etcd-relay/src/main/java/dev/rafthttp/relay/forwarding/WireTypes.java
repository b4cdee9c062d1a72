package dev.rafthttp.relay.forwarding;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.UnknownFieldSet;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;

/**
 * Detects fields that etcd would decode differently from the relay, such as a term encoded as bytes. Java protobuf
 * preserves them as unknown fields and serializes them again.
 *
 * <p>WIRE: etcd 3.6 and earlier cannot decode such a field, and crash if it arrives on a msgapp stream.
 */
public final class WireTypes {
    private static final int NO_FIELD = 0;

    private WireTypes() {}

    /** Returns whether any field, at any depth, has the wrong wire type. Allocates only if there are unknown fields. */
    public static boolean hasMismatch(Message message) {
        // WIRE: raft-rs encodes field 14 of a vote as a varint, whereas raftpb defines that field as a message. etcd
        // tolerates the mismatch in every message type except MsgApp.
        return hasMismatch(
                message, message.getType() == MessageType.MsgApp ? NO_FIELD : Message.RESPONSES_FIELD_NUMBER);
    }

    private static boolean hasMismatch(Message message, int exceptField) {
        boolean wrong =
                hasWrongField(message, exceptField) || (message.hasSnapshot() && hasMismatch(message.getSnapshot()));
        for (int i = 0; i < message.getEntriesCount() && !wrong; i++) {
            wrong = hasWrongField(message.getEntries(i));
        }
        for (int i = 0; i < message.getResponsesCount() && !wrong; i++) {
            wrong = hasMismatch(message.getResponses(i), NO_FIELD);
        }
        return wrong;
    }

    private static boolean hasMismatch(Snapshot snapshot) {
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

    /**
     * Returns whether the field also occurs with the correct wire type. Java would use that occurrence, whereas Go uses
     * whichever one is encoded last.
     */
    private static boolean hasValue(MessageOrBuilder part, FieldDescriptor known) {
        return !known.isRepeated() && part.hasField(known);
    }

    /** Returns whether the field holds only unrecognized enum values, which protobuf also stores as unknown fields. */
    private static boolean isNewValue(FieldDescriptor known, UnknownFieldSet.Field field) {
        return known.getType() == FieldDescriptor.Type.ENUM
                && field.getLengthDelimitedList().isEmpty()
                && field.getFixed32List().isEmpty()
                && field.getFixed64List().isEmpty()
                && field.getGroupList().isEmpty();
    }
}
