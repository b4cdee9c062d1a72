package dev.rafthttp;

import com.google.protobuf.ByteString;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/**
 * The data of an outbound snapshot. The transport reads it from one thread at a time, and always closes it. The data
 * must not change during the transfer. Any exception fails only this snapshot, except one from {@code close}, which is
 * only logged.
 *
 * <p>An interrupted transfer reads parts of the data again, so write data that can be read only once to a file first.
 */
public interface SnapshotSource extends Closeable {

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

    /** Returns a source for data in memory. */
    static SnapshotSource of(ByteString data) {
        return new BytesSource(data);
    }

    /**
     * Returns the size in bytes. Called once, on the thread that calls {@code sendSnapshot}. The snapshot fails if the
     * actual size differs.
     */
    long size();

    /**
     * Reads from an offset. Runs on the transport's thread pool and may block, but should return when the source is
     * closed.
     *
     * @param position any offset from 0 to the size
     * @param target an array-backed buffer with at least one byte remaining. Implementations must advance its position
     * @return the number of bytes read, which is at least 1, or -1 at the end of the data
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
}
