package dev.rafthttp.internal.snapshot.receive;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.internal.io.Buffers;
import dev.rafthttp.internal.snapshot.UploadDigest;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Stores the received content of an upload and maintains its running digest. The file is append-only, so its length is
 * the resume offset, even after a crash. If a power failure corrupts the file, the sender detects this by comparing
 * digests.
 *
 * <p>All methods may block. Not thread-safe, except for {@link #sync}.
 */
final class PartialFile implements Closeable {
    /**
     * Maximum size of one read. The JDK caches a direct buffer for each thread, sized for the thread's largest read.
     */
    private static final int READ_BYTES = 128 << 10;

    private final FileChannel channel;
    private final UploadDigest digest = new UploadDigest();
    private long length;

    /**
     * The first sync failure, which is kept because the operating system reports a failed writeback only once. Guarded
     * by this.
     */
    @GuardedBy("this") private @Nullable IOException syncFailure;

    /** Opens or creates a file that only its owner can read. Call {@link #load} next. */
    PartialFile(Path path) throws IOException {
        channel = StagingDirectory.open(path);
    }

    /** Hashes the content left by an earlier attempt. If that is canceled, the file must be closed. */
    void load(BooleanSupplier isCanceled) throws IOException {
        ByteBuffer piece = ByteBuffer.allocate((int) Math.min(READ_BYTES, channel.size()));
        while (!isCanceled.getAsBoolean() && channel.read(piece.clear()) > 0) {
            length += piece.position();
            digest.update(piece.flip());
        }
    }

    long length() {
        return length;
    }

    String digest() {
        return digest.value();
    }

    void append(ByteBuffer bytes) throws IOException {
        for (ByteBuffer piece : Buffers.split(bytes)) {
            digest.update(piece);
            while (piece.hasRemaining()) {
                length += channel.write(piece);
            }
        }
    }

    /** Reads the {@code count} bytes that precede an offset. */
    ByteBuffer readBefore(long offset, int count) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(count);
        long position = offset - count;
        for (ByteBuffer piece : Buffers.split(bytes)) {
            while (piece.hasRemaining()) {
                int read = channel.read(piece, position);
                if (read < 0) {
                    throw new EOFException(
                            "upload file is truncated: EOF at offset " + position + " (expected " + length + " bytes)");
                }
                position += read;
            }
        }
        return bytes;
    }

    void truncate(long size) throws IOException {
        channel.truncate(size);
    }

    /** Flushes the file to disk. After one failure, all later calls fail too. Thread-safe. */
    synchronized void sync() throws IOException {
        if (syncFailure != null) {
            throw new IOException(
                    "cannot sync upload file after a previous fsync failure: " + syncFailure.getMessage(), syncFailure);
        }
        try {
            channel.force(true);
        } catch (IOException e) {
            syncFailure = e;
            throw e;
        }
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
