package dev.rafthttp.internal.memory;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.InvalidProtocolBufferException;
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
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Defines the message size that senders and receivers check against their limits.
 *
 * <p>The size is normally the encoded length. If the decoded message occupies more than twice that length on the heap,
 * the size is half of its heap usage instead. Limiting only the encoded length would not protect the heap: a two-byte
 * entry is decoded into a 60-byte object, and a two-byte unknown field into six objects.
 *
 * <p>The sender measures the decoded message, whereas the receiver scans the encoded bytes before parsing them. Both
 * count the same objects, so a receiver accepts every message whose size is within its limit. The estimates are upper
 * bounds for a JVM with compressed references.
 */
public final class MessageSize {
    /**
     * The amount of heap that is excluded when computing the message size, so that a few hundred tiny entries do not
     * inflate the size.
     */
    public static final int HEAP_ALLOWANCE = 64 << 10;

    /** Heap size of an Entry and its list slot, including the list's spare capacity. */
    public static final int ENTRY_BYTES = 72;

    /** Heap size of a ByteString and its array header, including padding but excluding the content. */
    public static final int DATA_BYTES = 56;

    /** Heap size of an UnknownFieldSet and its TreeMap. */
    private static final int UNKNOWN_SET_BYTES = 128;

    /** Heap size of one unknown field: the tree node, the field, its list and a boxed number. */
    private static final int UNKNOWN_BYTES = 160;

    /** Heap size of each additional value of an unknown field, which needs only a list slot. */
    private static final int UNKNOWN_AGAIN_BYTES = 24;

    /** Heap size of any other protobuf message and its list slot. */
    private static final int MESSAGE_BYTES = 200;

    /** Heap size of an element of a repeated integer field, including spare capacity. */
    private static final int NUMBER_BYTES = 16;

    /** Protobuf's default recursion limit. */
    private static final int MAX_DEPTH = 100;

    private static final Map<Descriptor, Type> TYPES = types();

    private final CodedInputStream in;
    private final long limit;
    private long bytes;

    private MessageSize(CodedInputStream in, long limit, long bytes) {
        this.in = in;
        this.limit = limit;
        this.bytes = bytes;
    }

    /**
     * Estimates the heap that a message will occupy once it is parsed with aliasing. If the bytes are invalid, the
     * estimate covers the part that protobuf parses before it fails.
     *
     * @param descriptor one of the types in {@code raftpb.Message}
     * @param before the heap usage of earlier parts of the same frame
     * @param limit the heap limit for the whole frame
     * @return the heap usage of the whole frame, including {@code encoded}
     * @throws FrameTooLargeException as soon as the estimate exceeds the limit
     */
    public static long heapBytesToParse(Descriptor descriptor, ByteString encoded, long before, long limit) {
        MessageSize size = new MessageSize(encoded.newCodedInput(), limit, before + encoded.size());
        Type type = TYPES.get(descriptor);
        if (type == null) {
            throw new IllegalArgumentException("unsupported message type " + descriptor.getFullName());
        }
        size.add(type.objectBytes);
        try {
            size.message(type, 0);
        } catch (IOException corrupt) {
            // The protobuf parser will fail at the same point and report the error.
            return size.bytes;
        }
        return size.bytes;
    }

    /** Returns the size of a message in bytes. */
    public static int of(Message message) {
        return of(message, heapBytes(message));
    }

    /** Returns the size of a message whose {@link #heapBytes} are known. */
    public static int of(Message message, long heapBytes) {
        long half = (heapBytes - HEAP_ALLOWANCE + 1) / 2;
        return (int) Math.min(Integer.MAX_VALUE, Math.max(message.getSerializedSize(), half));
    }

    /** Returns the maximum heap usage of a message of the given size. */
    public static long maxHeapBytes(int size) {
        return 2L * size + HEAP_ALLOWANCE;
    }

    /** Estimates the heap that a decoded message occupies. */
    public static long heapBytes(Message message) {
        return message.getSerializedSize() + objects(message);
    }

    private static long objects(Message message) {
        int entries = message.getEntriesCount();
        long bytes = MESSAGE_BYTES + (long) entries * (ENTRY_BYTES + DATA_BYTES) + objects(message.getUnknownFields());
        for (int i = 0; i < entries; i++) {
            bytes += objects(message.getEntries(i).getUnknownFields());
        }
        for (int i = 0; i < message.getResponsesCount(); i++) {
            bytes += objects(message.getResponses(i));
        }
        return bytes
                + (message.hasContext() ? DATA_BYTES : 0)
                + (message.hasSnapshot() ? objects(message.getSnapshot()) : 0);
    }

    private static long objects(Snapshot snapshot) {
        SnapshotMetadata metadata = snapshot.getMetadata();
        ConfState state = metadata.getConfState();
        long members = (long) state.getVotersCount()
                + state.getLearnersCount()
                + state.getVotersOutgoingCount()
                + state.getLearnersNextCount();
        return 3 * MESSAGE_BYTES
                + DATA_BYTES
                + members * NUMBER_BYTES
                + objects(snapshot.getUnknownFields())
                + objects(metadata.getUnknownFields())
                + objects(state.getUnknownFields());
    }

    @SuppressWarnings(
            "ReferenceEquality") // Comparing references is much faster than equals(), and most messages share the same
    // empty instance.
    private static long objects(UnknownFieldSet fields) {
        if (fields == UnknownFieldSet.getDefaultInstance()) {
            return 0;
        }
        long bytes = UNKNOWN_SET_BYTES;
        for (UnknownFieldSet.Field field : fields.asMap().values()) {
            bytes += objects(field.getVarintList(), WireFormat.WIRETYPE_VARINT)
                    + objects(field.getFixed32List(), WireFormat.WIRETYPE_FIXED32)
                    + objects(field.getFixed64List(), WireFormat.WIRETYPE_FIXED64)
                    + objects(field.getLengthDelimitedList(), WireFormat.WIRETYPE_LENGTH_DELIMITED)
                    + objects(field.getGroupList(), WireFormat.WIRETYPE_START_GROUP);
            for (UnknownFieldSet group : field.getGroupList()) {
                bytes += objects(group);
            }
        }
        return bytes;
    }

    private static long objects(List<?> values, int wireType) {
        long count = values.size();
        return count == 0 ? 0 : UNKNOWN_BYTES + (count - 1) * UNKNOWN_AGAIN_BYTES + count * valueBytes(wireType);
    }

    /**
     * Ensures that a parsed message retains no more memory than is charged for it. If a field occurs more than once,
     * protobuf keeps only the last value, so the message can be much smaller than its input. With aliasing, however,
     * even one byte of data keeps the whole input array reachable.
     *
     * @param encodedBytes the length of the input array
     * @return {@code parsed}, or a copy that does not reference the array
     */
    @SuppressWarnings("unchecked") // A message's parser returns the same type.
    public static <T extends com.google.protobuf.Message> T compact(T parsed, int encodedBytes) {
        if (encodedBytes <= 2 * MESSAGE_BYTES || encodedBytes - parsed.getSerializedSize() <= encodedBytes / 8) {
            return parsed;
        }
        try {
            return (T) parsed.getParserForType().parseFrom(parsed.toByteString());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("cannot reparse a serialized message", e);
        }
    }

    private void add(long more) {
        bytes += more;
        if (bytes > limit) {
            throw new FrameTooLargeException(
                    "decoded message would exceed the limit of " + limit + " bytes (estimated size: " + bytes
                            + " bytes after reading " + in.getTotalBytesRead() + " encoded bytes)");
        }
    }

    private void message(Type type, int depth) throws IOException {
        if (depth > MAX_DEPTH) {
            throw new InvalidProtocolBufferException("message is nested too deeply");
        }
        int lastUnknown = 0;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            int wireType = WireFormat.getTagWireType(tag);
            if (wireType == WireFormat.WIRETYPE_END_GROUP) {
                throw new InvalidProtocolBufferException("unmatched end-group tag");
            }
            Field field = type.fields[Math.min(WireFormat.getTagFieldNumber(tag), type.fields.length - 1)];
            if (field == null || !field.accepts(wireType)) {
                add(unknownBytes(tag, lastUnknown));
                lastUnknown = tag;
                skip(tag, depth);
            } else if (field.nested != null) {
                nested(field.nested, depth);
            } else if (wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
                int length = in.readRawVarint32();
                // Each element of a packed field occupies at least one byte, so the length is an upper bound on their
                // count.
                add(field.isNumbers ? (long) NUMBER_BYTES * Math.max(0, length) : DATA_BYTES);
                in.skipRawBytes(length);
            } else {
                long number = in.readRawVarint64();
                if (field.values != null && !isKnown(field.values, number)) {
                    // Protobuf stores an unknown enum value as an unknown field.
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

    private static int unknownBytes(int tag, int previousTag) {
        int field = tag == previousTag ? UNKNOWN_AGAIN_BYTES : UNKNOWN_BYTES;
        int set = previousTag == 0 ? UNKNOWN_SET_BYTES : 0;
        return set + field + valueBytes(WireFormat.getTagWireType(tag));
    }

    private static int valueBytes(int wireType) {
        return wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED ? DATA_BYTES : 0;
    }

    /** Skips an unknown field. If it is a group, counts the fields in it. */
    private void skip(int tag, int depth) throws IOException {
        if (depth > MAX_DEPTH) {
            throw new InvalidProtocolBufferException("message is nested too deeply");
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
                throw new InvalidProtocolBufferException("unterminated group");
            }
            add(unknownBytes(inner, last));
            last = inner;
            skip(inner, depth + 1);
        }
    }

    /**
     * A message type, with its fields indexed by number. The last element is null and represents all unknown fields.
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
     * Describes a field that is defined in the schema.
     *
     * @param nested the field's message type, or null if the field is not a message
     * @param values the field's enum type, or null if the field is not an enum
     */
    private record Field(
            int wireType,
            boolean isNumbers,
            @Nullable Type nested,
            @Nullable EnumDescriptor values) {
        boolean accepts(int other) {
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
