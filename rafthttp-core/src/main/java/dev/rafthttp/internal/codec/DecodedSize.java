package dev.rafthttp.internal.codec;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.WireFormat;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.raftpb.ConfState;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Estimates, before a message is decoded, how much of the heap it will take. A limit of encoded bytes alone does not
 * protect the heap: an entry of two bytes becomes an object of sixty bytes, and an unknown field of two bytes becomes
 * six objects. The estimate is an upper one, for a JVM with compressed references.
 *
 * <p>If the bytes are not valid protobuf, the estimate covers the part before the error. Protobuf decodes no more than
 * that.
 */
public final class DecodedSize {
    /** An Entry, and its place in a list that has grown by half each time. */
    static final int ENTRY_BYTES = 72;

    /** A ByteString, the header of its array, and padding; without the content. */
    static final int DATA_BYTES = 56;

    /** A set of unknown fields, and the tree that holds them. */
    private static final int UNKNOWN_SET_BYTES = 128;

    /** An unknown field: a node of the tree, the field, its list, and a number. */
    private static final int UNKNOWN_BYTES = 160;

    /** An unknown field whose number occurred before: a place in that field's list. */
    private static final int UNKNOWN_AGAIN_BYTES = 24;

    /**
     * The objects of this many entries add little to the memory of any message, and the number of messages is limited
     * too.
     */
    private static final int FEW_ENTRIES = 16;

    /** Any other message, with its place in a list. */
    private static final int MESSAGE_BYTES = 200;

    /** A number in a list that has grown. */
    private static final int NUMBER_BYTES = 16;

    /** Protobuf's default limit. It refuses messages that are nested more deeply. */
    private static final int MAX_DEPTH = 100;

    private static final Map<Descriptor, Type> TYPES = types();

    private final CodedInputStream in;
    private final long limit;
    private long bytes;

    private DecodedSize(CodedInputStream in, long limit, long bytes) {
        this.in = in;
        this.limit = limit;
        this.bytes = bytes;
    }

    /**
     * Estimates a message.
     *
     * @param descriptor its type, one of {@code raftpb}'s
     * @param encoded its bytes. The decoded data will refer to them, not copy them
     * @param before bytes that other parts of the same frame take; 0 if there are none
     * @param limit bytes that the whole frame may take
     * @return bytes that the whole frame will take, including {@code encoded}
     * @throws FrameTooLargeException as soon as the estimate is above the limit
     */
    public static long of(Descriptor descriptor, ByteString encoded, long before, long limit) {
        DecodedSize size = new DecodedSize(encoded.newCodedInput(), limit, before + encoded.size());
        Type type = TYPES.get(descriptor);
        if (type == null) {
            throw new IllegalArgumentException(descriptor.getFullName() + " is no message of raftpb");
        }
        size.add(type.objectBytes);
        try {
            size.message(type, 0);
        } catch (IOException corrupt) {
            // Protobuf stops here too, and says why.
            return size.bytes;
        }
        return size.bytes;
    }

    /**
     * The bytes that a decoded message counts as where a queue is limited in bytes. This is the serialized size, or
     * half of the memory that the message takes, whichever is more. A message whose entries are few, or not tiny,
     * therefore counts as its serialized size.
     */
    public static int weight(Message message) {
        int serialized = message.getSerializedSize();
        return (int) Math.min(Integer.MAX_VALUE, Math.max(serialized, (serialized + objects(message)) / 2));
    }

    /** The bytes of the heap that a decoded message takes, at most. */
    public static long heapBytes(Message message) {
        return MESSAGE_BYTES
                + (long) FEW_ENTRIES * (ENTRY_BYTES + DATA_BYTES)
                + message.getSerializedSize()
                + objects(message);
    }

    /** The memory of the parts of which a message can have any number. */
    private static long objects(Message message) {
        long bytes = unknown(message);
        int entries = message.getEntriesCount();
        if (entries > FEW_ENTRIES) {
            bytes += (long) entries * (ENTRY_BYTES + DATA_BYTES);
        }
        for (int i = 0; i < entries; i++) {
            bytes += unknown(message.getEntries(i));
        }
        for (int i = 0; i < message.getResponsesCount(); i++) {
            bytes += heapBytes(message.getResponses(i));
        }
        return message.hasSnapshot() ? bytes + objects(message.getSnapshot()) : bytes;
    }

    private static long objects(Snapshot snapshot) {
        ConfState state = snapshot.getMetadata().getConfState();
        long members = (long) state.getVotersCount()
                + state.getLearnersCount()
                + state.getVotersOutgoingCount()
                + state.getLearnersNextCount();
        return unknown(snapshot)
                + unknown(snapshot.getMetadata())
                + unknown(state)
                + (members > FEW_ENTRIES ? members * NUMBER_BYTES : 0);
    }

    /**
     * A part that was parsed with aliasing, in a form that keeps no more memory than it is charged for. Protobuf discards all but
     * the last of repeated values of a field, yet a single byte of data keeps the whole array.
     *
     * @param encodedBytes the length of that array
     * @return the same part, or a copy that does not refer to the array
     */
    @SuppressWarnings("unchecked") // a message's parser makes its own type
    public static <T extends com.google.protobuf.Message> T compact(T parsed, int encodedBytes) {
        if (encodedBytes <= 2 * MESSAGE_BYTES || encodedBytes - parsed.getSerializedSize() <= encodedBytes / 8) {
            return parsed;
        }
        try {
            return (T) parsed.getParserForType().parseFrom(parsed.toByteString());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("protobuf cannot parse what it has written", e);
        }
    }

    private static long unknown(MessageOrBuilder message) {
        UnknownFieldSet fields = message.getUnknownFields();
        // Nearly all fields with different numbers take three bytes or more each: only few numbers fit into a tag of
        // one byte.
        return fields.equals(UnknownFieldSet.getDefaultInstance())
                ? 0
                : UNKNOWN_SET_BYTES + (fields.getSerializedSize() + 2L) / 3 * UNKNOWN_BYTES;
    }

    private void add(long more) {
        bytes += more;
        if (bytes > limit) {
            throw new FrameTooLargeException("decoded, the message would take more than the limit of " + limit
                    + " bytes: " + bytes + " with its first " + in.getTotalBytesRead() + " bytes");
        }
    }

    private void message(Type type, int depth) throws IOException {
        if (depth > MAX_DEPTH) {
            throw new InvalidProtocolBufferException("nested too deeply");
        }
        int lastUnknown = 0;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            int wireType = WireFormat.getTagWireType(tag);
            if (wireType == WireFormat.WIRETYPE_END_GROUP) {
                throw new InvalidProtocolBufferException("a group ends that has not begun");
            }
            Field field = type.fields[Math.min(WireFormat.getTagFieldNumber(tag), type.fields.length - 1)];
            if (field == null || !field.takes(wireType)) {
                add(unknownBytes(tag, lastUnknown));
                lastUnknown = tag;
                skip(tag, depth);
            } else if (field.nested != null) {
                nested(field.nested, depth);
            } else if (wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
                int length = in.readRawVarint32();
                // A packed number takes one byte or more.
                add(field.isNumbers ? (long) NUMBER_BYTES * Math.max(0, length) : DATA_BYTES);
                in.skipRawBytes(length);
            } else {
                long number = in.readRawVarint64();
                if (field.values != null && !isKnown(field.values, number)) {
                    // Protobuf keeps it as it keeps a field with an unknown number.
                    add(unknownBytes(tag, lastUnknown));
                    lastUnknown = tag;
                } else if (field.isNumbers) {
                    add(NUMBER_BYTES);
                }
            }
        }
    }

    private static boolean isKnown(EnumDescriptor values, long number) {
        return number == (int) number && values.findValueByNumber((int) number) != null;
    }

    private void nested(Type type, int depth) throws IOException {
        add(type.objectBytes);
        int outer = in.pushLimit(in.readRawVarint32());
        message(type, depth + 1);
        in.popLimit(outer);
    }

    private static int unknownBytes(int tag, int before) {
        if (tag == before) {
            return UNKNOWN_AGAIN_BYTES;
        }
        return before == 0 ? UNKNOWN_SET_BYTES + UNKNOWN_BYTES : UNKNOWN_BYTES;
    }

    /** Skips an unknown field. If it is a group, counts the fields in it. */
    private void skip(int tag, int depth) throws IOException {
        if (depth > MAX_DEPTH) {
            throw new InvalidProtocolBufferException("nested too deeply");
        }
        if (WireFormat.getTagWireType(tag) != WireFormat.WIRETYPE_START_GROUP) {
            in.skipField(tag);
            return;
        }
        int last = 0;
        for (int inner = in.readTag();
                WireFormat.getTagWireType(inner) != WireFormat.WIRETYPE_END_GROUP;
                inner = in.readTag()) {
            if (inner == 0) {
                throw new InvalidProtocolBufferException("a group does not end");
            }
            add(unknownBytes(inner, last));
            last = inner;
            skip(inner, depth + 1);
        }
    }

    /**
     * A type of message. The index of a field is its number. The last element is null, and stands for all unknown
     * fields.
     */
    private static final class Type {
        private final int objectBytes;
        private final @Nullable Field[] fields;

        Type(Descriptor descriptor) {
            objectBytes = descriptor == Entry.getDescriptor() ? ENTRY_BYTES : MESSAGE_BYTES;
            int largest = 0;
            for (FieldDescriptor field : descriptor.getFields()) {
                largest = Math.max(largest, field.getNumber());
            }
            fields = new @Nullable Field[largest + 2];
        }
    }

    /**
     * A known field.
     *
     * @param nested the type, if the field is a message
     * @param values the values, if the field is an enum
     */
    private record Field(
            int wireType,
            boolean isNumbers,
            @Nullable Type nested,
            @Nullable EnumDescriptor values) {
        boolean takes(int other) {
            return other == wireType || isNumbers && other == WireFormat.WIRETYPE_LENGTH_DELIMITED;
        }
    }

    private static Map<Descriptor, Type> types() {
        Map<Descriptor, Type> types = new HashMap<>();
        for (Descriptor each : new Descriptor[] {
            Message.getDescriptor(),
            Entry.getDescriptor(),
            Snapshot.getDescriptor(),
            SnapshotMetadata.getDescriptor(),
            ConfState.getDescriptor()
        }) {
            types.put(each, new Type(each));
        }
        types.forEach((descriptor, type) -> {
            for (FieldDescriptor field : descriptor.getFields()) {
                boolean isMessage = field.getJavaType() == JavaType.MESSAGE;
                type.fields[field.getNumber()] = new Field(
                        field.getLiteType().getWireType(),
                        field.isRepeated() && !isMessage,
                        isMessage ? types.get(field.getMessageType()) : null,
                        field.getJavaType() == JavaType.ENUM ? field.getEnumType() : null);
            }
        });
        return Map.copyOf(types);
    }
}
