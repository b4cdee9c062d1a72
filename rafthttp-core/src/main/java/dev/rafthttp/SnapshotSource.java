package dev.rafthttp;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/**
 * The data of an outbound snapshot. The transport reads it from one thread at a time, and always closes it. The data
 * must not change during the transfer.
 *
 * <p>Most applications use {@link #of(Path)} or {@link #of(InputStream, long)}. Implement this interface to supply data
 * without blocking, or to make other data rewindable.
 */
public interface SnapshotSource extends Closeable {
    /** Indicates that the size is unknown until all data has been read. */
    long UNKNOWN_SIZE = -1;

    /**
     * Returns a source for a file. The file is opened immediately, so on POSIX systems it may be deleted afterwards. If
     * it cannot be opened, the snapshot is reported as failed.
     */
    static SnapshotSource of(Path file) {
        return FileSource.open(file);
    }

    /**
     * Returns a source for an open file, from position 0 to its current size.
     *
     * @throws IOException if the size cannot be read, in which case the file is closed
     */
    static SnapshotSource of(FileChannel file) throws IOException {
        return FileSource.of(file);
    }

    /**
     * Returns a source for an input stream, which can be read only once. The upload resumes after a lost connection,
     * but fails if the peer loses the data that it has already stored.
     *
     * @param data the stream. Closing it should interrupt a blocked read
     * @param size the size in bytes, or {@link #UNKNOWN_SIZE}
     * @throws IllegalArgumentException if {@code size} is less than -1
     */
    static SnapshotSource of(InputStream data, long size) {
        return new StreamSource(data, size);
    }

    /**
     * Returns the size in bytes, or {@link #UNKNOWN_SIZE}. Called once, on the thread that calls {@code sendSnapshot}.
     * A known size lets the peer reject oversized data early. The snapshot fails if the actual size differs.
     */
    long size();

    /**
     * Reads the next bytes. Runs on the transport's thread pool and may block, but should return when the source is
     * closed.
     *
     * @param position the offset at which the previous read ended, or 0 to rewind if {@link #canRewind} returned true
     * @param target an array-backed buffer with at least one byte remaining. Implementations must advance its position
     * @return the number of bytes read, -1 at the end of the data, or 0 if no data is available yet. After a result of
     *     0, the transport calls {@link #demand}
     * @throws IOException to fail the snapshot
     */
    int read(long position, ByteBuffer target) throws IOException;

    /**
     * Receives an action that cancels the transfer. Called at most once, on the thread that calls {@code sendSnapshot}.
     * Unlike a failed read, the action also stops a transfer that is queued or has read all data.
     *
     * @param cancel fails the snapshot unless it has ended. Thread-safe, and does not block. The peer may still receive
     *     a snapshot that it has already stored completely
     */
    default void cancelWith(Runnable cancel) {}

    /**
     * Requests a notification when more data is available. Must not block.
     *
     * @param readable a non-blocking task to run once, on any thread, when a read would no longer return 0
     */
    default void demand(Runnable readable) {
        readable.run();
    }

    /**
     * Returns whether the data read so far can be read again. False by default. Called on any thread; must not block.
     */
    default boolean canRewind() {
        return false;
    }
}
