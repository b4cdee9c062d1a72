package dev.rafthttp.internal.io;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.UserPrincipal;
import java.time.Instant;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A private directory in {@code java.io.tmpdir} that does not outlive a killed process for long. Its owner holds a file
 * lock, and whoever creates the next one for the same purpose deletes those that nobody has locked. Thread-safe.
 */
public final class TemporaryDirectory implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TemporaryDirectory.class);

    /**
     * Marks this process's directories, whose locks it must not test: on POSIX systems, that would release them. A
     * container has the same process ID at every start, and a constant of this class would differ between class loaders.
     */
    private static final String PROCESS = ProcessHandle.current().pid() + "-"
            + ProcessHandle.current()
                    .info()
                    .startInstant()
                    .orElse(Instant.EPOCH)
                    .toEpochMilli() + "-";

    private static final String LOCK = "lock";
    private static final String CONTENT = "files";

    private final Path root;
    private final FileChannel lock;

    private TemporaryDirectory(Path root, FileChannel lock) {
        this.root = root;
        this.lock = lock;
    }

    /** Creates a directory whose name begins with its purpose, such as {@code rafthttp-uploads}. */
    public static TemporaryDirectory create(String purpose) throws IOException {
        return create(Path.of(System.getProperty("java.io.tmpdir")), purpose);
    }

    /** Like {@link #create(String)}, but in another directory. */
    public static TemporaryDirectory create(Path parent, String purpose) throws IOException {
        while (true) {
            Path root = Files.createTempDirectory(parent, purpose + "-" + PROCESS);
            try {
                deleteAbandoned(parent, purpose, Files.getOwner(root));
                return claim(root);
            } catch (NoSuchFileException e) {
                LOG.debug("another process deleted {} before it was locked; creating another", root, e);
            }
        }
    }

    private static TemporaryDirectory claim(Path root) throws IOException {
        Path file = root.resolve(LOCK);
        TemporaryDirectory directory = new TemporaryDirectory(
                root, SafeFiles.openPrivate(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE));
        try {
            if (directory.lock.tryLock() == null || Files.notExists(file)) {
                throw new NoSuchFileException(file.toString());
            }
            Files.createDirectory(directory.path());
            return directory;
        } catch (Throwable e) {
            directory.close();
            throw e;
        }
    }

    private static void deleteAbandoned(Path parent, String purpose, UserPrincipal user) {
        try (DirectoryStream<Path> candidates = Files.newDirectoryStream(parent, purpose + "-*-*-*")) {
            for (Path root : candidates) {
                if (!root.getFileName().toString().startsWith(purpose + "-" + PROCESS)) {
                    deleteIfAbandoned(root, user);
                }
            }
        } catch (IOException | DirectoryIteratorException e) {
            LOG.debug("cannot look for abandoned directories in {}", parent, e);
        }
    }

    private static void deleteIfAbandoned(Path root, UserPrincipal user) {
        try {
            // Another user could replace a directory of theirs with a link while it is deleted.
            if (!Files.isDirectory(root, LinkOption.NOFOLLOW_LINKS)
                    || !user.equals(Files.getOwner(root, LinkOption.NOFOLLOW_LINKS))) {
                return;
            }
            if (Files.notExists(root.resolve(LOCK))) {
                Files.delete(root);
                return;
            }
            try (FileChannel lock = FileChannel.open(root.resolve(LOCK), StandardOpenOption.WRITE)) {
                if (lock.tryLock() != null) {
                    delete(root);
                }
            }
        } catch (IOException | OverlappingFileLockException e) {
            LOG.debug("did not delete temporary directory {}", root, e);
        }
    }

    /** The lock file goes last, so that whatever remains can be deleted later. */
    private static void delete(Path root) throws IOException {
        SafeFiles.deleteTree(root.resolve(CONTENT));
        Files.deleteIfExists(root.resolve(LOCK));
        Files.deleteIfExists(root);
    }

    public Path path() {
        return root.resolve(CONTENT);
    }

    /** Deletes the directory. What cannot be deleted yet, such as a library that Windows has loaded, goes later. */
    @Override
    public void close() {
        try (lock) {
            delete(root);
        } catch (IOException e) {
            LOG.debug("failed to delete temporary directory {}", root, e);
        }
    }
}
