package dev.rafthttp.sidecar.snapshots;

import dev.rafthttp.spi.FileSnapshotStore;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Creates spool files and reserves disk space for them. Reservations are limited by the snapshot store's free space and
 * quota. Thread-safe.
 */
final class SpoolSpace {
    private final FileSnapshotStore store;
    private long reserved;

    SpoolSpace(FileSnapshotStore store) {
        this.store = store;
    }

    /** Opens an unlinked file, which disappears when its channel is closed or the process exits. */
    FileChannel open() throws IOException {
        // If the process is killed before the file is unlinked, the transport later recognizes the leftover file by its
        // name and deletes it.
        Path file = Files.createTempFile(store.directory(), "upload-spool-", ".tmp");
        return FileChannel.open(
                file,
                StandardOpenOption.CREATE,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE);
    }

    /** @throws IOException if there is not enough space */
    synchronized void reserve(long bytes) throws IOException {
        long free = Math.max(0, store.freeBytes() - reserved);
        if (bytes > free) {
            throw new IOException("not enough space: " + bytes + " bytes needed, " + free
                    + " bytes available (limited by free disk space and the quota)");
        }
        reserved += bytes;
    }

    synchronized void release(long bytes) {
        reserved -= bytes;
    }
}
