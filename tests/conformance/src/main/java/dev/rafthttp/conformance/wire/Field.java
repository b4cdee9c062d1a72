package dev.rafthttp.conformance.wire;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;

/** One field of a protobuf message. Immutable. */
final class Field {
    private static final int WIRE_TYPE_BITS = 3;
    private static final int WIRE_TYPE = 7;
    private static final int GROUP = 0x7f;
    private static final int GROUP_BITS = 7;
    private static final byte[] NONE = new byte[0];

    private final int number;
    private final long value;
    private final byte[] bytes;

    private Field(int number, long value, byte[] bytes) {
        this.number = number;
        this.value = value;
        this.bytes = bytes;
    }

    /**
     * Reads all fields of a message, in order.
     *
     * @throws IllegalArgumentException if the bytes are not protobuf
     */
    static List<Field> all(byte[] message) {
        ByteBuffer in = ByteBuffer.wrap(message).order(ByteOrder.LITTLE_ENDIAN);
        List<Field> fields = new ArrayList<>();
        try {
            while (in.hasRemaining()) {
                fields.add(next(in));
            }
        } catch (BufferUnderflowException | ArithmeticException | NegativeArraySizeException cut) {
            throw new IllegalArgumentException("no protobuf: a field is longer than the message", cut);
        }
        return fields;
    }

    private static Field next(ByteBuffer in) {
        long tag = varint(in);
        int number = Math.toIntExact(tag >>> WIRE_TYPE_BITS);
        int wireType = (int) tag & WIRE_TYPE;
        return switch (wireType) {
            case 0 -> new Field(number, varint(in), NONE);
            case 1 -> new Field(number, in.getLong(), NONE);
            case 2 -> {
                int length = Math.toIntExact(varint(in));
                if (length > in.remaining()) {
                    throw new BufferUnderflowException();
                }
                byte[] bytes = new byte[length];
                in.get(bytes);
                yield new Field(number, 0, bytes);
            }
            case 5 -> new Field(number, in.getInt(), NONE);
            default ->
                throw new IllegalArgumentException("no protobuf: field " + number + " has wire type " + wireType);
        };
    }

    private static long varint(ByteBuffer in) {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE; shift += GROUP_BITS) {
            byte next = in.get();
            value |= (long) (next & GROUP) << shift;
            if (next >= 0) {
                return value;
            }
        }
        throw new IllegalArgumentException("no protobuf: a number of more than ten bytes");
    }

    /** The number of the field in its message. */
    int number() {
        return number;
    }

    /** The value of a field that is a number; otherwise 0. */
    long value() {
        return value;
    }

    /** The bytes of a field that is not a number; otherwise empty. Must not be changed. */
    byte[] bytes() {
        return bytes;
    }
}
