package dev.rafthttp.relay.proxy;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.UnknownFieldSet;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.Snapshot;

/**
 * Finds fields of raftpb that came with the wrong wire type, such as a term as bytes. Java's protobuf keeps such a field
 * as an unknown one, and writes it again. Allocates nothing for a message without unknown fields.
 *
 * <p>WIRE: up to 3.6, etcd cannot decode such a field, and on a msgapp stream that ends its process. Only a relay
 * checks this, because raft-rs has a number in field 14, where raftpb has messages.
 */
final class WireTypes {
    private WireTypes() {}

    /** Whether a message, or any of its parts, has such a field. */
    static boolean areWrong(Message message) {
        boolean wrong = hasWrongField(message) || (message.hasSnapshot() && areWrong(message.getSnapshot()));
        for (int i = 0; i < message.getEntriesCount() && !wrong; i++) {
            wrong = hasWrongField(message.getEntries(i));
        }
        for (int i = 0; i < message.getResponsesCount() && !wrong; i++) {
            wrong = areWrong(message.getResponses(i));
        }
        return wrong;
    }

    private static boolean areWrong(Snapshot snapshot) {
        return hasWrongField(snapshot)
                || hasWrongField(snapshot.getMetadata())
                || hasWrongField(snapshot.getMetadata().getConfState());
    }

    private static boolean hasWrongField(MessageOrBuilder part) {
        UnknownFieldSet unknown = part.getUnknownFields();
        return !unknown.equals(UnknownFieldSet.getDefaultInstance())
                && part.getDescriptorForType().getFields().stream()
                        .anyMatch(known -> unknown.hasField(known.getNumber())
                                && !isNewValue(known, unknown.getField(known.getNumber())));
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
