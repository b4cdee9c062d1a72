package dev.rafthttp.admin.state;

import dev.rafthttp.internal.io.SafeFiles;
import dev.rafthttp.internal.log.Failures;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessMode;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An exclusive lock on a directory, both across processes and within this process.
 *
 * <p>Uses an OS file lock on {@code rafthttp.lock} in the directory, so the lock is released when the process exits.
 * The file is left in place and identifies the current or last holder.
 */
final class DirectoryLock implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DirectoryLock.class);

    static final String NAME = "rafthttp.lock";

    /**
     * The directories locked by this process, and their holders. A POSIX lock is process-wide and is released when any
     * descriptor for the file is closed, so this process must not reopen a lock file that it holds.
     */
    private static final Map<Path, String> HELD = new ConcurrentHashMap<>();

    private final Path directory;
    private final FileChannel channel;

    private DirectoryLock(Path directory, FileChannel channel) {
        this.directory = directory;
        this.channel = channel;
    }

    /**
     * Locks a directory, creating it if necessary.
     *
     * @param holder the holder's name, reported to others that try to acquire the lock
     * @throws DirectoryInUseException if the directory is already locked
     * @throws IOException if the directory cannot be created or written
     */
    static DirectoryLock acquire(Path directory, String holder) throws IOException {
        SafeFiles.createDirectories(directory);
        Path real = directory.toRealPath();
        String self = holder + ", process " + ProcessHandle.current().pid();
        String other = HELD.putIfAbsent(real, self);
        if (other != null) {
            throw new DirectoryInUseException(real, other);
        }
        try {
            return lock(real, self);
        } catch (IOException | RuntimeException e) {
            HELD.remove(real);
            throw e;
        }
    }

    /** Throws if this user could not create the directory, or the lock file in it. Opens no file. */
    static void checkPermissions(Path absolute) throws IOException {
        Path existing = absolute;
        while (!Files.exists(existing, LinkOption.NOFOLLOW_LINKS) && existing.getParent() != null) {
            existing = existing.getParent();
        }
        if (!Files.isDirectory(existing)) {
            throw new NotDirectoryException(existing.toString());
        }
        var files = absolute.getFileSystem().provider();
        files.checkAccess(existing, AccessMode.WRITE, AccessMode.EXECUTE);
        if (Files.exists(absolute.resolve(NAME))) {
            files.checkAccess(absolute.resolve(NAME), AccessMode.READ, AccessMode.WRITE);
        }
    }

    private static DirectoryLock lock(Path directory, String self) throws IOException {
        FileChannel channel = FileChannel.open(
                directory.resolve(NAME), StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
        try {
            FileLock lock = channel.tryLock();
            if (lock == null) {
                throw new DirectoryInUseException(directory, text(channel));
            }
            try {
                channel.truncate(0);
                channel.write(ByteBuffer.wrap(self.getBytes(StandardCharsets.UTF_8)), 0);
            } catch (IOException e) {
                // The lock works without the holder's name.
                LOG.warn("cannot write {}: {}", directory.resolve(NAME), Failures.brief(e));
            }
            return new DirectoryLock(directory, channel);
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }

    /**
     * Reads the holder's name from the lock file. The file may be empty if the holder has only just acquired the lock.
     */
    private static String text(FileChannel channel) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(1 << 10);
        channel.read(bytes, 0);
        String text = new String(bytes.array(), 0, bytes.position(), StandardCharsets.UTF_8).strip();
        return text.isEmpty() ? "another process" : text;
    }

    /** Returns the real path of the directory. */
    Path directory() {
        return directory;
    }

    /**
     * Releases the lock.
     *
     * @throws IOException if the lock file cannot be closed
     */
    @Override
    public synchronized void close() throws IOException {
        if (channel.isOpen()) {
            try {
                channel.close();
            } finally {
                // Remove the entry only after closing the channel, so that another thread cannot try to acquire the OS
                // lock while it is still held.
                HELD.remove(directory);
            }
        }
    }

    @Override
    public String toString() {
        return directory + (channel.isOpen() ? " (locked)" : " (released)");
    }
}
