package dev.rafthttp.internal.snapshot;

import com.google.protobuf.ByteString;
import dev.rafthttp.internal.util.Buffers;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The content of an upload that has arrived so far, and its digest. It is only appended to, so its length is the offset
 * at which to resume, also after a crash. If a power cut has damaged it, the sender finds that by the digest.
 *
 * <p>Every method may block. One thread at a time, except for {@link #sync}.
 */
final class PartialFile implements Closeable {
    /** The JDK keeps a direct buffer of the size of a thread's largest read. */
    private static final int READ_BYTES = 128 << 10;

    private final FileChannel channel;
    private final MessageDigest digest = Sha256.create();
    private long length;

    /** The operating system reports a lost write only once. Guarded by this. */
    private @Nullable IOException syncFailure;

    /** Opens or creates a file that only its owner can read. Call {@link #load} next. */
    PartialFile(Path path) throws IOException {
        channel = StagingDirectory.open(path);
    }

    /** Hashes what an earlier try has left. */
    void load() throws IOException {
        ByteBuffer piece = ByteBuffer.allocate((int) Math.min(READ_BYTES, channel.size()));
        while (channel.read(piece.clear()) > 0) {
            length += piece.position();
            digest.update(piece.flip());
        }
    }

    long length() {
        return length;
    }

    ByteString digest() {
        return Sha256.peek(digest, List.of());
    }

    void append(ByteBuffer bytes) throws IOException {
        for (ByteBuffer piece : Buffers.split(bytes)) {
            digest.update(piece.duplicate());
            while (piece.hasRemaining()) {
                length += channel.write(piece);
            }
        }
    }

    /** Reads the bytes before an offset. */
    ByteBuffer readBefore(long offset, int count) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(count);
        long position = offset - count;
        for (ByteBuffer piece : Buffers.split(bytes)) {
            while (piece.hasRemaining()) {
                int read = channel.read(piece, position);
                if (read < 0) {
                    throw new EOFException("the file of the upload ends at byte " + position + ", not " + length);
                }
                position += read;
            }
        }
        return bytes;
    }

    void truncate(long size) throws IOException {
        channel.truncate(size);
    }

    /** Makes what has been written durable. Once this has failed, it fails for ever. Any thread. */
    synchronized void sync() throws IOException {
        if (syncFailure != null) {
            throw new IOException("an earlier sync has failed: " + syncFailure.getMessage(), syncFailure);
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
