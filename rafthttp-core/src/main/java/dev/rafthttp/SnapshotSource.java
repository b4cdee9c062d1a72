package dev.rafthttp;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/**
 * The data of a snapshot that is being sent. The transport reads it on one thread at a time, and always closes it. The
 * data must not change meanwhile.
 *
 * <p>Use {@link #of(Path)} or {@link #of(InputStream, long)}. Implement this interface for data that still arrives over
 * a network, so that no thread waits for it, or for other data that can be read again.
 */
public interface SnapshotSource extends Closeable {
    /** The size of data whose end is only known when it has been read. */
    long UNKNOWN_SIZE = -1;

    /**
     * A file. It is opened before this method returns, so on POSIX systems it may be deleted afterwards. If it cannot
     * be opened, the snapshot fails and is reported like any other failure.
     */
    static SnapshotSource of(Path file) {
        return FileSource.open(file);
    }

    /**
     * An open file, from position 0 to its present size.
     *
     * @throws IOException if its size cannot be read. The file is then closed
     */
    static SnapshotSource of(FileChannel file) throws IOException {
        return FileSource.of(file);
    }

    /**
     * Data that can be read only once. An upload of it resumes after a lost connection, but fails if the peer loses
     * what it had stored.
     *
     * @param data may be closed while a read blocks; the read should then end
     * @param size in bytes, or {@link #UNKNOWN_SIZE}
     * @throws IllegalArgumentException if {@code size} is below -1
     */
    static SnapshotSource of(InputStream data, long size) {
        return new StreamSource(data, size);
    }

    /**
     * The size in bytes, or {@link #UNKNOWN_SIZE}. Called once, by the caller of {@code sendSnapshot}. With a size, the
     * peer can reject data that will not fit before it is sent. The snapshot fails if the data has another size.
     */
    long size();

    /**
     * Reads the next bytes. May block, which holds a thread of the transport's pool, and should end on {@link #close}.
     *
     * @param position where the previous read has ended; or 0 again, if {@link #canRewind} has returned true
     * @param target has an accessible array, and space for at least one byte. Its position advances
     * @return the number of bytes; -1 at the end; 0 if none has arrived yet, after which {@link #demand} is called
     * @throws IOException to fail the snapshot
     */
    int read(long position, ByteBuffer target) throws IOException;

    /**
     * Asks to be notified of more data. Must not block.
     *
     * @param readable to be run once, on any thread, as soon as a read would not return 0. It does not block
     */
    default void demand(Runnable readable) {
        readable.run();
    }

    /** Whether all bytes that have been read so far can be read again. Any thread; must not block. Default false. */
    default boolean canRewind() {
        return false;
    }
}
