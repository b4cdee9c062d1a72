package dev.rafthttp.sidecar.snapshots;

import dev.rafthttp.spi.FileSnapshotStore;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.atomic.AtomicLong;

/** Gives out spool files, and the space for them: what received snapshots leave of the store's disk and quota. Any thread. */
public final class SpoolFolder {
    private final FileSnapshotStore store;
    private final AtomicLong reserved = new AtomicLong();

    public SpoolFolder(FileSnapshotStore store) {
        this.store = store;
    }

    /** Opens a file that has no name, and therefore ends with its channel or the process. */
    FileChannel open() throws IOException {
        // If the process is killed between these two calls, the store removes a file of this name at its start.
        Path file = Files.createTempFile(store.directory(), "receiving-", ".tmp");
        try {
            return FileChannel.open(
                    file, StandardOpenOption.READ, StandardOpenOption.WRITE, StandardOpenOption.DELETE_ON_CLOSE);
        } catch (IOException | RuntimeException | Error e) {
            Files.deleteIfExists(file);
            throw e;
        }
    }

    /** @throws IOException if so many bytes do not fit */
    synchronized void reserve(long bytes) throws IOException {
        long free = Math.max(0, store.freeBytes() - reserved.get());
        if (bytes > free) {
            throw new IOException(bytes + " more bytes are needed, and the disk and the quota allow " + free);
        }
        reserved.addAndGet(bytes);
    }

    void release(long bytes) {
        reserved.addAndGet(-bytes);
    }
}
