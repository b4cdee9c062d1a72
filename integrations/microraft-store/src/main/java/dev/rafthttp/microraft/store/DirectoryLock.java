package dev.rafthttp.microraft.store;

import dev.rafthttp.internal.io.SafeFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Keeps other processes, and other users in this one, out of a store's directory. Not thread-safe. */
final class DirectoryLock implements AutoCloseable {
    /** On POSIX systems, a second attempt to lock a file would release the first lock of the same process. */
    private static final Set<Path> LOCKED = ConcurrentHashMap.newKeySet();

    private final Path directory;
    private @Nullable FileChannel channel;

    private DirectoryLock(Path directory, boolean isReadOnly) throws IOException {
        this.directory = directory.toRealPath();
        if (!LOCKED.add(this.directory)) {
            throw new IOException("it is already open in this process");
        }
        try {
            Path file = directory.resolve("lock");
            if (!isReadOnly) {
                channel = SafeFiles.openPrivate(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            } else if (Files.exists(file)) {
                channel = FileChannel.open(file, StandardOpenOption.READ);
            }
            if (channel != null && channel.tryLock(0, Long.MAX_VALUE, isReadOnly) == null) {
                throw new IOException("another process is using it");
            }
        } catch (Throwable e) {
            close();
            throw e;
        }
    }

    static DirectoryLock forWriting(Path directory) throws IOException {
        return new DirectoryLock(directory, false);
    }

    /** Changes nothing, so the directory may be on a read-only disk. */
    static DirectoryLock forReading(Path directory) throws IOException {
        return new DirectoryLock(directory, true);
    }

    /** Returns the directory's real path. */
    Path directory() {
        return directory;
    }

    @Override
    public void close() throws IOException {
        try {
            if (channel != null) {
                channel.close();
            }
        } finally {
            LOCKED.remove(directory);
        }
    }
}
