package dev.rafthttp.conformance.wire;

import java.nio.ByteBuffer;
import java.util.List;

/** Builds one {@code raftpb.Message}. Writes only the fields that are set. */
public final class RaftMessage {
    private static final int TYPE = 1;
    private static final int TO = 2;
    private static final int FROM = 3;
    private static final int TERM = 4;
    private static final int LOG_TERM = 5;
    private static final int INDEX = 6;
    private static final int ENTRIES = 7;
    private static final int COMMIT = 8;
    private static final int SNAPSHOT = 9;
    private static final int CONTEXT = 12;

    private static final int ENTRY_TYPE = 1;
    private static final int ENTRY_TERM = 2;
    private static final int ENTRY_INDEX = 3;
    private static final int ENTRY_DATA = 4;

    private final Proto fields = new Proto();

    private RaftMessage() {}

    /** A message of a type between two members. */
    public static RaftMessage of(MessageType type, long from, long to) {
        RaftMessage message = new RaftMessage();
        message.fields.varint(TYPE, type.ordinal()).varint(TO, to).varint(FROM, from);
        return message;
    }

    public RaftMessage term(long term) {
        fields.varint(TERM, term);
        return this;
    }

    public RaftMessage logTerm(long term) {
        fields.varint(LOG_TERM, term);
        return this;
    }

    public RaftMessage index(long index) {
        fields.varint(INDEX, index);
        return this;
    }

    public RaftMessage commit(long index) {
        fields.varint(COMMIT, index);
        return this;
    }

    /** Adds an encoded entry. */
    public RaftMessage entry(byte[] entry) {
        fields.bytes(ENTRIES, entry);
        return this;
    }

    /** Adds a context of eight bytes, as etcd's. */
    public RaftMessage context(long number) {
        return context(ByteBuffer.allocate(Long.BYTES).putLong(number).array());
    }

    public RaftMessage context(byte[] context) {
        fields.bytes(CONTEXT, context);
        return this;
    }

    /** Adds a snapshot without data. */
    public RaftMessage snapshot(long index, long term, long... voters) {
        Proto members = new Proto();
        for (long voter : voters) {
            members.varint(1, voter);
        }
        byte[] metadata = new Proto()
                .bytes(1, members.toBytes())
                .varint(2, index)
                .varint(3, term)
                .toBytes();
        fields.bytes(SNAPSHOT, new Proto().bytes(2, metadata).toBytes());
        return this;
    }

    /** Adds bytes as they are. */
    public RaftMessage raw(byte[] bytes) {
        fields.raw(bytes);
        return this;
    }

    public byte[] bytes() {
        return fields.toBytes();
    }

    /** An encoded {@code raftpb.Entry} of the normal type. */
    public static byte[] entryOf(long term, long index, byte[] data) {
        return new Proto()
                .varint(ENTRY_TYPE, 0)
                .varint(ENTRY_TERM, term)
                .varint(ENTRY_INDEX, index)
                .bytes(ENTRY_DATA, data)
                .toBytes();
    }

    /** Whether an encoded message keeps a message stream alive, and is not for Raft. */
    static boolean isLinkHeartbeat(byte[] message) {
        return number(message, TYPE) == MessageType.MsgHeartbeat.ordinal()
                && number(message, FROM) == 0
                && number(message, TO) == 0;
    }

    /** The type of an encoded message, as a number. */
    public static long typeOf(byte[] message) {
        return number(message, TYPE);
    }

    /** The index of an encoded message. */
    public static long indexOf(byte[] message) {
        return number(message, INDEX);
    }

    /** The context of an encoded message; empty if there is none. */
    public static byte[] contextOf(byte[] message) {
        return Field.all(message).stream()
                .filter(field -> field.number() == CONTEXT)
                .map(Field::bytes)
                .reduce(new byte[0], (earlier, later) -> later);
    }

    static long termOf(byte[] message) {
        return number(message, TERM);
    }

    /** The index of the last entry, or of the message if it has none. */
    static long lastIndexOf(byte[] message) {
        List<Field> entries = Field.all(message).stream()
                .filter(field -> field.number() == ENTRIES)
                .toList();
        return entries.isEmpty()
                ? indexOf(message)
                : number(entries.get(entries.size() - 1).bytes(), ENTRY_INDEX);
    }

    private static long number(byte[] message, int field) {
        return Field.all(message).stream()
                .filter(each -> each.number() == field)
                .mapToLong(Field::value)
                .reduce(0, (earlier, later) -> later);
    }
}
