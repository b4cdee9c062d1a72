package dev.rafthttp.examples.raft;

import dev.rafthttp.examples.raft.SyncedNote.Synced;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file of checksummed records, which distinguishes a crash from damage. Not thread-safe.
 *
 * <p>A crash can tear only the record that was being appended. No message depended on that record, so it is dropped.
 * Any other bad record is an error, because a member must not forget what it has promised. That includes all that
 * {@link #replace} wrote, which was synced before the file got its name. The first record holds the number of those.
 *
 * <p>A {@link SyncedNote} distinguishes a torn record from synced ones that were lost. After a power loss the note may
 * be behind, and damage to the latest records then looks like a crash.
 */
final class LogFile implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(LogFile.class);

    /**
     * A header has the content's length, the content's checksum, and a checksum of those two. So a damaged length is
     * never trusted, and zeros are never a valid header.
     */
    static final int HEADER_BYTES = 3 * Integer.BYTES;

    interface Reader {
        void read(ByteBuffer content) throws IOException;
    }

    /**
     * What was found at an offset.
     *
     * @param content null unless the record is intact
     * @param next the first offset at which another record can begin
     */
    private record Found(@Nullable ByteBuffer content, long next) {}

    private final Path file;
    private final SyncedNote note;

    // Describe the file since the last replacement.
    private final CRC32C base = new CRC32C();
    private long writtenBytes;

    LogFile(Path file) {
        this.file = file;
        note = new SyncedNote(file);
    }

    /** Appends a record. It must change the state, or a later replacement could equal the last, and share its note. */
    void append(byte[] content) throws IOException {
        DurableFiles.append(file, channel -> {
            OutputStream out = new BufferedOutputStream(Channels.newOutputStream(channel));
            write(content, out);
            out.flush();
        });
        noteSynced();
    }

    /** Creates or replaces the file. It asks for one record at a time, so they need not fit into the heap together. */
    void replace(int count, IntFunction<byte[]> contents) throws IOException {
        base.reset();
        writtenBytes = 0;
        DurableFiles.replace(file, channel -> {
            OutputStream out = new BufferedOutputStream(Channels.newOutputStream(channel));
            write(ByteBuffer.allocate(Integer.BYTES).putInt(count).array(), out);
            for (int i = 0; i < count; i++) {
                byte[] content = contents.apply(i);
                base.update(content);
                write(content, out);
            }
            out.flush();
        });
        noteSynced();
    }

    private void noteSynced() throws IOException {
        note.write(new Synced((int) base.getValue(), writtenBytes));
    }

    private void write(byte[] content, OutputStream out) throws IOException {
        ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
        header.putInt(content.length).putInt(checksum(content, content.length));
        header.putInt(checksum(header.array(), header.position()));
        out.write(header.array());
        out.write(content);
        writtenBytes += HEADER_BYTES + content.length;
    }

    /**
     * Reads one record at a time, or none for a new member. Changes no file. Call {@link #replace} before the next {@link #append}, to
     * remove a torn record.
     *
     * @throws IOException if the file is damaged, or has lost synced records
     */
    void read(Reader reader) throws IOException {
        Optional<Synced> noted = note.read();
        // Files.exists would also return false after an I/O error, and the log would be replaced with an empty one.
        if (Files.notExists(file)) {
            if (noted.isPresent()) {
                throw new IOException(
                        "cannot load " + file + ": the file is missing, but " + note.describe(noted.get()));
            }
            return;
        }
        long size = Files.size(file);
        Synced intact = readIntact(reader, size);
        Optional<Synced> lost =
                noted.filter(synced -> synced.base() == intact.base() && synced.length() > intact.length());
        if (lost.isPresent()) {
            throw new IOException("cannot load " + file + ": the record at offset " + intact.length()
                    + " is damaged or missing, but " + note.describe(lost.get()));
        }
        if (intact.length() < size) {
            LOG.warn("dropping the incomplete last record of {} at offset {}", file, intact.length());
        }
    }

    /** Reads the records up to a torn one, and returns the note that would describe them. */
    private Synced readIntact(Reader reader, long size) throws IOException {
        try (DataInputStream in = open(0)) {
            CRC32C replacement = new CRC32C();
            long offset = 0;
            long required = 1;
            for (long count = 0; count < required || offset < size; count++) {
                Found found = readRecord(in, offset, size);
                ByteBuffer content = found.content();
                if (content == null) {
                    if (count < required || hasIntactRecord(found.next(), size)) {
                        String alternative = offset == 0
                                ? ", or the log has format version 1, which tools/ConvertLog.java converts"
                                : "";
                        throw new IOException("cannot load " + file + ": the record at offset " + offset + " is damaged"
                                + alternative);
                    }
                    break;
                }
                if (count == 0) {
                    required += content.getInt();
                } else {
                    if (count < required) {
                        replacement.update(content.duplicate());
                    }
                    reader.read(content);
                }
                offset = found.next();
            }
            return new Synced((int) replacement.getValue(), offset);
        }
    }

    /** Tries every offset, because the boundaries of the records are unknown after a bad one. */
    private boolean hasIntactRecord(long from, long size) throws IOException {
        try (DataInputStream in = open(Math.min(from, size))) {
            for (long offset = from; offset < size; offset++) {
                in.mark(Integer.MAX_VALUE);
                if (readRecord(in, offset, size).content() != null) {
                    return true;
                }
                in.reset();
                in.skipNBytes(1);
            }
            return false;
        }
    }

    private static Found readRecord(DataInputStream in, long offset, long size) throws IOException {
        ByteBuffer header = ByteBuffer.wrap(in.readNBytes(HEADER_BYTES));
        if (header.remaining() < HEADER_BYTES) {
            return new Found(null, size);
        }
        int length = header.getInt();
        int contentChecksum = header.getInt();
        if (checksum(header.array(), header.position()) != header.getInt() || length < 0) {
            return new Found(null, offset + 1);
        }
        // The length is right, so a command that looks like a record is not mistaken for the next one.
        long next = offset + HEADER_BYTES + length;
        if (next > size) {
            return new Found(null, next);
        }
        byte[] content = new byte[length];
        in.readFully(content);
        return new Found(checksum(content, length) == contentChecksum ? ByteBuffer.wrap(content) : null, next);
    }

    private DataInputStream open(long offset) throws IOException {
        return new DataInputStream(new BufferedInputStream(
                Channels.newInputStream(Files.newByteChannel(file).position(offset))));
    }

    @Override
    public void close() throws IOException {
        note.close();
    }

    static int checksum(byte[] bytes, int length) {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes, 0, length);
        return (int) checksum.getValue();
    }
}
