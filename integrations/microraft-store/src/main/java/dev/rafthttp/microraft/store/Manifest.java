package dev.rafthttp.microraft.store;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * RocksDB's MANIFEST, the log of its list of tables. Immutable.
 *
 * <p>RocksDB 11.8 ignores a last record that is cut short, but rejects the database if a torn write has garbled it. Its
 * best-efforts recovery is no remedy, because that skips the write-ahead logs. So the store cuts such a record off, once
 * it has verified that no synced batch depends on it. {@code DamageTest} shows both cases.
 */
final class Manifest {
    static final int BLOCK_BYTES = 32 << 10;

    /** A record begins with a checksum (4 bytes), a length (2) and a type (1). */
    static final int HEADER_BYTES = 7;

    private static final int CHECKSUM_MASK = 0xa282ead8;

    private final Path file;
    private final byte[] bytes;
    private final int intactBytes;

    Manifest(Path database) throws IOException {
        String name = Files.readString(database.resolve("CURRENT"), StandardCharsets.ISO_8859_1);
        if (!name.matches("MANIFEST-\\d+\n")) {
            throw new IOException("CURRENT does not name a MANIFEST");
        }
        file = database.resolve(name.strip());
        bytes = Files.readAllBytes(file);
        intactBytes = findEnd(bytes);
    }

    private static int findEnd(byte[] log) {
        ByteBuffer fields = ByteBuffer.wrap(log).order(ByteOrder.LITTLE_ENDIAN);
        int end = 0;
        while (true) {
            int leftInBlock = BLOCK_BYTES - end % BLOCK_BYTES;
            int start = leftInBlock < HEADER_BYTES ? end + leftInBlock : end;
            int next = start + HEADER_BYTES > log.length
                    ? Integer.MAX_VALUE
                    : start + HEADER_BYTES + fields.getChar(start + Integer.BYTES);
            if (next > log.length) {
                return end;
            }
            CRC32C crc = new CRC32C();
            int type = start + HEADER_BYTES - 1;
            crc.update(log, type, next - type);
            if (Integer.rotateRight((int) crc.getValue(), 15) + CHECKSUM_MASK != fields.getInt(start)) {
                return end;
            }
            end = next;
        }
    }

    /** Returns whether the file continues after its last intact record. */
    boolean isTorn() {
        return intactBytes < bytes.length;
    }

    /** Writes the intact records to another directory, in which RocksDB then finds them. */
    void copyIntactPart(Path directory) throws IOException {
        Files.copy(file.resolveSibling("CURRENT"), directory.resolve("CURRENT"));
        Files.write(directory.resolve(file.getFileName()), Arrays.copyOf(bytes, intactBytes));
    }

    void cutTornPart() throws IOException {
        if (isTorn()) {
            cut(file, intactBytes);
        }
    }

    static void cut(Path log, long length) throws IOException {
        try (RandomAccessFile opened = new RandomAccessFile(log.toFile(), "rw")) {
            opened.setLength(length);
            opened.getFD().sync();
        }
    }
}
