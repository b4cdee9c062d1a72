package dev.rafthttp.examples.raft;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The file beside a log that says how much of the log has been synced. It is written after each sync, and never synced
 * itself: a crash can leave an earlier note, which is still true, or a torn one, which fails its checksum. Not
 * thread-safe.
 */
final class SyncedNote implements Closeable {
    private static final int FIELD_BYTES = Integer.BYTES + Long.BYTES;
    private static final int NOTE_BYTES = FIELD_BYTES + Integer.BYTES;

    /** @param base identifies the log: the checksum of the contents with which it was created */
    record Synced(int base, long length) {}

    private final Path file;

    /** Opened by the first write, because the note must not precede the log. */
    private @Nullable FileChannel channel;

    SyncedNote(Path log) {
        file = log.resolveSibling(log.getFileName() + ".synced");
    }

    /** Returns empty if the note is missing or torn. */
    Optional<Synced> read() throws IOException {
        byte[] bytes = Files.notExists(file) ? new byte[0] : Files.readAllBytes(file);
        ByteBuffer note = ByteBuffer.wrap(bytes);
        if (bytes.length < NOTE_BYTES || LogFile.checksum(bytes, FIELD_BYTES) != note.getInt(FIELD_BYTES)) {
            return Optional.empty();
        }
        return Optional.of(new Synced(note.getInt(0), note.getLong(Integer.BYTES)));
    }

    void write(Synced synced) throws IOException {
        if (channel == null) {
            channel = DurableFiles.openPrivate(file);
        }
        ByteBuffer note = ByteBuffer.allocate(NOTE_BYTES).putInt(synced.base()).putLong(synced.length());
        note.putInt(LogFile.checksum(note.array(), FIELD_BYTES)).flip();
        while (note.hasRemaining()) {
            channel.write(note, note.position());
        }
    }

    /** Explains why a shorter log is an error. */
    String describe(Synced synced) {
        return file + " says that " + synced.length() + " bytes were synced";
    }

    @Override
    public void close() throws IOException {
        if (channel != null) {
            channel.close();
        }
    }
}
