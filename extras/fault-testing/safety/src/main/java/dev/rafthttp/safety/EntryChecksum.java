package dev.rafthttp.safety;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.raftpb.Entry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Computes checksums over the type and data of log entries. Uses CRC32C because it is hardware-accelerated. A collision
 * (probability 2^-32) may hide a violation, but cannot cause a false positive.
 */
final class EntryChecksum extends ByteOutput {
    /** Sentinel for an unknown checksum. */
    static final int UNKNOWN = 0;

    private static final int[] NONE = {};

    /** The checksum of a normal entry without data. */
    static final int EMPTY = new EntryChecksum().of(Entry.getDefaultInstance());

    private final CRC32C crc = new CRC32C();

    private EntryChecksum() {}

    static int[] of(List<Entry> entries) {
        if (entries.isEmpty()) {
            return NONE;
        }
        EntryChecksum checksum = new EntryChecksum();
        int[] all = new int[entries.size()];
        for (int i = 0; i < all.length; i++) {
            all[i] = checksum.of(entries.get(i));
        }
        return all;
    }

    private int of(Entry entry) {
        crc.reset();
        crc.update(entry.getType().getNumber());
        try {
            UnsafeByteOperations.unsafeWriteTo(entry.getData(), this);
        } catch (IOException e) {
            throw new UncheckedIOException("unexpected I/O error while computing a checksum", e);
        }
        int value = (int) crc.getValue();
        return value == UNKNOWN ? 1 : value;
    }

    @Override
    public void write(byte value) {
        crc.update(value);
    }

    @Override
    public void write(byte[] value, int offset, int length) {
        crc.update(value, offset, length);
    }

    @Override
    public void writeLazy(byte[] value, int offset, int length) {
        crc.update(value, offset, length);
    }

    @Override
    public void write(ByteBuffer value) {
        crc.update(value);
    }

    @Override
    public void writeLazy(ByteBuffer value) {
        crc.update(value);
    }
}
