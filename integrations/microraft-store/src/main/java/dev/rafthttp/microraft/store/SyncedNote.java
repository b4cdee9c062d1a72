package dev.rafthttp.microraft.store;

import dev.rafthttp.internal.io.SafeFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * A file with the number of batches that the database has synced, and a CRC-32C. RocksDB cannot tell a damaged record
 * from a write that a power failure has torn, and drops it and all later ones. The note tells them apart.
 *
 * <p>It is written after each sync, but not synced itself: whichever number survives a crash is still true. Not
 * thread-safe.
 */
final class SyncedNote implements AutoCloseable {
    static final String FILE = "synced";

    /** Below every number of batches. */
    static final long ABSENT = -1;

    private static final int BYTES = Long.BYTES + Integer.BYTES;

    /** Unlike a channel, it stays open if the application interrupts a replica's thread. */
    private final RandomAccessFile file;

    SyncedNote(Path path) throws IOException {
        SafeFiles.openPrivate(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE)
                .close();
        file = new RandomAccessFile(path.toFile(), "rw");
    }

    /** Returns the noted number, or {@link #ABSENT} if the note is missing or torn, and so proves nothing. */
    static long read(Path path) throws IOException {
        byte[] bytes = Files.exists(path) ? SafeFiles.read(path, BYTES).orElse(new byte[0]) : new byte[0];
        long batches = bytes.length == BYTES ? ByteBuffer.wrap(bytes).getLong() : 0;
        return Arrays.equals(bytes, encode(batches)) ? batches : ABSENT;
    }

    void write(long batches) throws IOException {
        file.seek(0);
        file.write(encode(batches));
    }

    void sync() throws IOException {
        file.getFD().sync();
    }

    private static byte[] encode(long batches) {
        ByteBuffer bytes = ByteBuffer.allocate(BYTES).putLong(batches);
        CRC32C crc = new CRC32C();
        crc.update(bytes.array(), 0, Long.BYTES);
        return bytes.putInt((int) crc.getValue()).array();
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
