package dev.rafthttp.conformance.wire;

import java.io.ByteArrayOutputStream;

/** Writes the fields of one protobuf message, in the order of the calls. Not for several threads. */
public final class Proto {
    private static final int VARINT = 0;
    private static final int BYTES = 2;
    private static final int WIRE_TYPE_BITS = 3;
    private static final int GROUP = 0x7f;
    private static final int GROUP_BITS = 7;

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();

    /** Adds a number, also if it is 0. */
    public Proto varint(int field, long value) {
        write((long) field << WIRE_TYPE_BITS | VARINT);
        write(value);
        return this;
    }

    /** Adds bytes, or another message. */
    public Proto bytes(int field, byte[] value) {
        write((long) field << WIRE_TYPE_BITS | BYTES);
        write(value.length);
        out.writeBytes(value);
        return this;
    }

    /** Adds bytes as they are, which need not be a field. */
    public Proto raw(byte[] value) {
        out.writeBytes(value);
        return this;
    }

    private void write(long value) {
        long left = value;
        while ((left & ~GROUP) != 0) {
            out.write((int) (left & GROUP | GROUP + 1));
            left >>>= GROUP_BITS;
        }
        out.write((int) left);
    }

    /** What has been added. */
    public byte[] toBytes() {
        return out.toByteArray();
    }
}
