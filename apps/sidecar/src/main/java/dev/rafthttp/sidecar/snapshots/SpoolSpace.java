package dev.rafthttp.sidecar.snapshots;

import dev.rafthttp.spi.FileSnapshotStore;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Gives out spool files, and the space that received snapshots leave of the store's disk and quota. Any thread. */
final class SpoolSpace {
    private final FileSnapshotStore store;
    private long reserved;

    SpoolSpace(FileSnapshotStore store) {
        this.store = store;
    }

    /** Opens a file that has no name, and therefore ends with its channel or the process. */
    FileChannel open() throws IOException {
        // If the process is killed between these two calls, the transport removes a file of this name.
        Path file = Files.createTempFile(store.directory(), "upload-spool-", ".tmp");
        return FileChannel.open(
                file,
                StandardOpenOption.CREATE,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE);
    }

    /** @throws IOException if so many bytes do not fit */
    synchronized void reserve(long bytes) throws IOException {
        long free = Math.max(0, store.freeBytes() - reserved);
        if (bytes > free) {
            throw new IOException(bytes + " more bytes are needed, and the disk and the quota allow " + free);
        }
        reserved += bytes;
    }

    synchronized void release(long bytes) {
        reserved -= bytes;
    }
}
