package dev.rafthttp.sidecar.session;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.spi.FileSnapshotStore;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.CompletableFuture;

/**
 * A file in the snapshot directory that holds the data of an outgoing snapshot, so that the transport can resume its
 * upload at any offset. One thread appends, and any thread may close the spool. All methods block.
 */
final class Spool implements Closeable {
    private static final String PREFIX = "spool-";

    /** The free space is checked each time this many bytes have been written, as for incoming snapshots. */
    private static final long STRIDE_BYTES = 8 << 20;

    /** The JDK caches a direct buffer for each thread, sized for that thread's largest I/O call. */
    private static final int IO_BYTES = 64 << 10;

    private final FileSnapshotStore store;
    private final long expectedBytes;
    private final Path path;
    private final FileChannel file;
    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    private long size;
    private long allowedSize;

    /** @param expectedBytes the final size, or 0 if it is unknown */
    Spool(FileSnapshotStore store, long expectedBytes) throws IOException {
        this.store = store;
        this.expectedBytes = expectedBytes;
        checkSpace(expectedBytes);
        // The file keeps its name while it is open, so that it counts toward the directory's quota.
        path = Files.createTempFile(store.directory(), PREFIX, ".tmp");
        try {
            file = FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
        } catch (IOException e) {
            Files.deleteIfExists(path);
            throw e;
        }
    }

    /** Deletes the files of a process that crashed. */
    static void deleteAll(Path directory) throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, PREFIX + "*.tmp")) {
            for (Path file : files) {
                Files.delete(file);
            }
        }
    }

    void append(ByteString chunk) throws IOException {
        if (size + chunk.size() > allowedSize) {
            checkSpace(Math.max(chunk.size(), expectedBytes - size));
        }
        for (ByteBuffer bytes = chunk.asReadOnlyByteBuffer(); bytes.hasRemaining(); ) {
            int count = file.write(bytes.slice(bytes.position(), Math.min(bytes.remaining(), IO_BYTES)));
            bytes.position(bytes.position() + count);
            size += count;
        }
    }

    private void checkSpace(long neededBytes) throws IOException {
        long free = store.freeBytes();
        if (Long.compareUnsigned(neededBytes, free) > 0) {
            throw new IOException("at least " + Long.toUnsignedString(size + neededBytes) + " bytes are needed, but "
                    + (size + free) + " are available; free disk space or raise --max-snapshot-dir-bytes");
        }
        allowedSize = size + Math.min(free, STRIDE_BYTES);
    }

    long size() {
        return size;
    }

    /** Returns the data. Closing the source does not close the spool, but closing the spool cancels the upload. */
    SnapshotSource source() {
        return new SnapshotSource() {
            @Override
            public long size() {
                return size;
            }

            @Override
            public int read(long position, ByteBuffer target) throws IOException {
                return file.read(target, position);
            }

            @Override
            public void cancelWith(Runnable cancel) {
                closed.thenRun(cancel);
            }

            @Override
            public void close() {}
        };
    }

    /** Reads all data into memory. */
    ByteString readAll() throws IOException {
        ByteBuffer all = ByteBuffer.allocate(Math.toIntExact(size));
        while (all.position() < size) {
            if (file.read(all.limit((int) Math.min(size, (long) all.position() + IO_BYTES)), all.position()) < 0) {
                throw new EOFException(path + " is shorter than the expected " + size + " bytes");
            }
        }
        return UnsafeByteOperations.unsafeWrap(all.array());
    }

    @Override
    public void close() throws IOException {
        closed.complete(null);
        try (file) {
            Files.deleteIfExists(path);
        }
    }
}
