package dev.rafthttp.testkit;

import java.io.InputStream;
import java.util.Random;
import java.util.zip.CRC32C;

/** Generates snapshot data of any size on the fly and computes a checksum of the bytes read. Every page is distinct. */
public final class GeneratedData extends InputStream {
    private static final int PAGE_BYTES = 1 << 20;

    private final byte[] page = new byte[PAGE_BYTES];
    private final CRC32C checksum = new CRC32C();
    private final long size;
    private long position;
    private volatile boolean closed;

    /** @param size the data size in bytes */
    public GeneratedData(long seed, long size) {
        new Random(seed).nextBytes(page);
        this.size = size;
    }

    @Override
    public int read() {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
    }

    @Override
    public int read(byte[] target, int offset, int length) {
        if (position == size) {
            return -1;
        }
        int at = (int) (position % PAGE_BYTES);
        if (at < Long.BYTES) {
            // Number each page so that duplicated or missing pages change the checksum.
            for (int i = 0; i < Long.BYTES; i++) {
                page[i] = (byte) (position / PAGE_BYTES >>> i * Byte.SIZE);
            }
        }
        int count = (int) Math.min(Math.min(length, PAGE_BYTES - at), size - position);
        System.arraycopy(page, at, target, offset, count);
        checksum.update(page, at, count);
        position += count;
        return count;
    }

    /** Returns the checksum of the bytes read so far. */
    public long checksum() {
        return checksum.getValue();
    }

    /** Returns the number of bytes read so far. */
    public long position() {
        return position;
    }

    @Override
    public void close() {
        closed = true;
    }

    public boolean isClosed() {
        return closed;
    }
}
