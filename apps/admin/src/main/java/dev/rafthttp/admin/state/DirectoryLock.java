package dev.rafthttp.admin.state;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Makes sure that only one user has a directory at a time, from {@link #take} until {@link #close}. This holds between
 * processes, and also within one process.
 *
 * <p>It uses a lock of the operating system on the file {@code rafthttp.lock} in the directory, so the lock ends with the
 * process. The file stays. It names the present or last holder.
 */
public final class DirectoryLock implements AutoCloseable {
    static final String NAME = "rafthttp.lock";

    /**
     * The directories that this process has locked, with their holders. A POSIX lock belongs to the whole process, and ends
     * when any file descriptor of the file is closed. So the file of a locked directory must not even be opened again in
     * this process.
     */
    private static final Map<Path, String> HELD = new ConcurrentHashMap<>();

    private final Path folder;
    private final FileChannel channel;

    private DirectoryLock(Path folder, FileChannel channel) {
        this.folder = folder;
        this.channel = channel;
    }

    /**
     * Locks a directory. Creates it if it does not exist.
     *
     * @param holder the name of the holder, for the errors of others
     * @throws DirectoryInUseException if the directory is already locked. The message names the holder
     * @throws IOException if the directory cannot be created or written
     */
    public static DirectoryLock take(Path folder, String holder) throws IOException {
        create(folder);
        Path real = folder.toRealPath();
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

    /** Creates a directory and its missing parents so that they survive a power failure. */
    static void create(Path directory) throws IOException {
        Path parent = directory.toAbsolutePath().getParent();
        if (parent != null && !Files.isDirectory(directory)) {
            create(parent);
            Files.createDirectories(directory);
            sync(parent);
        }
    }

    /** Makes the names in a directory durable. Only POSIX systems need this, and allow it. */
    static void sync(Path directory) throws IOException {
        if (directory.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            try (FileChannel opened = FileChannel.open(directory)) {
                opened.force(true);
            }
        }
    }

    private static DirectoryLock lock(Path folder, String self) throws IOException {
        FileChannel channel = FileChannel.open(
                folder.resolve(NAME), StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
        try {
            FileLock lock = channel.tryLock();
            if (lock == null) {
                throw new DirectoryInUseException(folder, text(channel));
            }
            channel.truncate(0);
            channel.write(ByteBuffer.wrap(self.getBytes(StandardCharsets.UTF_8)), 0);
            return new DirectoryLock(folder, channel);
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }

    /** The holder's name. The file is empty for a moment after it has been locked. */
    private static String text(FileChannel channel) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(1 << 10);
        channel.read(bytes, 0);
        String text = new String(bytes.array(), 0, bytes.position(), StandardCharsets.UTF_8).strip();
        return text.isEmpty() ? "another process" : text;
    }

    /** The directory, absolute and without symbolic links. */
    public Path folder() {
        return folder;
    }

    /**
     * Releases the directory.
     *
     * @throws IOException if the file of the lock cannot be closed
     */
    @Override
    public synchronized void close() throws IOException {
        if (channel.isOpen()) {
            try {
                channel.close();
            } finally {
                // Removed last, so that the next holder in this process finds the system's lock free.
                HELD.remove(folder);
            }
        }
    }

    @Override
    public String toString() {
        return folder + (channel.isOpen() ? " (locked)" : " (released)");
    }
}
