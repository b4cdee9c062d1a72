package dev.rafthttp.internal.io;

import dev.rafthttp.internal.log.Failures;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Size-limited reads, private files, and durable directory operations. All methods block. */
public final class SafeFiles {
    private static final Logger LOG = LoggerFactory.getLogger(SafeFiles.class);

    private static final String PRIVATE_FILE = "rw-------";
    private static final String PRIVATE_DIRECTORY = "rwx------";

    /** A disk with less space counts as full, because file systems fail writes before their last block is used. */
    private static final long FULL_DISK_BYTES = 1 << 20;

    private SafeFiles() {}

    /** Reads a regular file, or returns empty if it is larger than {@code maxBytes}. */
    public static Optional<byte[]> read(Path file, int maxBytes) throws IOException {
        // Check the file type first, because opening a FIFO blocks until a writer opens it.
        BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
        if (!attributes.isRegularFile()) {
            throw new IOException("not a regular file");
        }
        if (attributes.size() > maxBytes) {
            return Optional.empty();
        }
        try (InputStream in = Files.newInputStream(file)) {
            byte[] content = in.readNBytes(maxBytes);
            return in.read() < 0 ? Optional.of(content) : Optional.empty();
        }
    }

    /** Lists a directory sorted by name. Skips files that are deleted concurrently, but not those that are renamed. */
    public static SortedMap<Path, BasicFileAttributes> list(Path directory) throws IOException {
        SortedMap<Path, BasicFileAttributes> all = new TreeMap<>();
        Set<Path> seen = new HashSet<>();
        boolean mayHaveMissed;
        do {
            mayHaveMissed = false;
            try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, seen::add)) {
                for (Path file : files) {
                    try {
                        all.put(file, Files.readAttributes(file, BasicFileAttributes.class));
                    } catch (NoSuchFileException deletedOrRenamed) {
                        mayHaveMissed = true;
                    }
                }
            }
        } while (mayHaveMissed);
        return all;
    }

    /** Opens a file. If that creates it, only its owner can access it. */
    public static FileChannel openPrivate(Path file, OpenOption... options) throws IOException {
        return FileChannel.open(file, Set.of(options), mode(file, PRIVATE_FILE));
    }

    /**
     * Creates or truncates a file, and makes it accessible only to its owner. A device or FIFO keeps its mode. Unlike a
     * channel, the stream ignores interrupts.
     */
    public static OutputStream newPrivateOutputStream(Path file) throws IOException {
        if (!Files.exists(file)) {
            openPrivate(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)
                    .close();
        } else if (Files.isRegularFile(file) && isPosix(file)) {
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(PRIVATE_FILE));
        }
        return new FileOutputStream(file.toFile());
    }

    /** Durably creates a directory and any missing parents. Only their owner can access the new ones. */
    public static void createDirectories(Path directory) throws IOException {
        Path absolute = directory.toAbsolutePath();
        Path parent = absolute.getParent();
        // Check first, because Files.createDirectories fails for a symbolic link to a directory.
        if (parent != null && !Files.isDirectory(absolute)) {
            createDirectories(parent);
            Files.createDirectories(absolute, mode(absolute, PRIVATE_DIRECTORY));
            sync(parent);
        }
    }

    /** Renames a file atomically and durably. Its content must already be synced. */
    public static void rename(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        sync(to.toAbsolutePath().resolveSibling(""));
    }

    /** Durably deletes a file, and returns whether it existed. */
    public static boolean delete(Path file) throws IOException {
        boolean existed = Files.deleteIfExists(file);
        sync(file.toAbsolutePath().resolveSibling(""));
        return existed;
    }

    /** Deletes a file, or a directory with its content, if it exists. Does not follow links, and is not durable. */
    public static void deleteTree(Path path) throws IOException {
        if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(path)) {
                for (Path file : files) {
                    deleteTree(file);
                }
            } catch (DirectoryIteratorException e) {
                throw new IOException("cannot list " + path, e);
            }
        }
        Files.deleteIfExists(path);
    }

    /**
     * Checks that a file can be stored durably, by writing, syncing and deleting it. A full disk passes, because that
     * can end without a restart. So does every platform that does not sync directories.
     */
    public static void probe(Path file) throws IOException {
        if (!isPosix(file)) {
            return;
        }
        try (FileChannel channel = openPrivate(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            if (writeOrWarn(channel, file)) {
                channel.force(true);
            }
        } catch (IOException e) {
            throwUnlessOutOfSpace(e, file);
        } finally {
            Files.deleteIfExists(file);
        }
        try {
            sync(file.toAbsolutePath().resolveSibling(""));
        } catch (IOException e) {
            throwUnlessOutOfSpace(e, file);
        }
    }

    /** A file that could be created proves its directory writable. A user's quota does not show in the free space. */
    private static boolean writeOrWarn(FileChannel channel, Path file) {
        try {
            channel.write(ByteBuffer.allocate(1));
            return true;
        } catch (IOException e) {
            LOG.warn("cannot write {}: {}; the disk or its quota may be full", file, Failures.brief(e));
            return false;
        }
    }

    /** Throws the failure to write a file or directory, unless {@linkplain #isOutOfSpace a full disk} explains it. */
    public static void throwUnlessOutOfSpace(IOException failure, Path path) throws IOException {
        if (!isOutOfSpace(failure, path)) {
            throw failure;
        }
    }

    /**
     * Returns whether a full disk explains the failure to write a file or directory. The disk is measured, because Java
     * has neither an exception class nor a code for ENOSPC, and the C library translates its text.
     */
    public static boolean isOutOfSpace(IOException failure, Path path) {
        // The errors that have a class of their own, such as a missing permission, are something else.
        if (failure.getClass() != IOException.class && failure.getClass() != FileSystemException.class) {
            return false;
        }
        Path existing = path.toAbsolutePath();
        while (!Files.exists(existing) && existing.getParent() != null) {
            existing = existing.getParent();
        }
        try {
            FileStore disk = Files.getFileStore(existing);
            return Files.isWritable(existing) && disk.getTotalSpace() > 0 && disk.getUsableSpace() < FULL_DISK_BYTES;
        } catch (IOException unmeasurable) {
            failure.addSuppressed(unmeasurable);
            return false;
        }
    }

    /**
     * Returns the space on a disk that snapshots may use. It leaves 5% of the disk, up to 1 GiB, for Raft's log. Some
     * network and FUSE file systems report a size of 0, which means that they do not know it.
     */
    public static long spareBytes(FileStore disk) throws IOException {
        long total = disk.getTotalSpace();
        return total == 0 ? Long.MAX_VALUE : Math.max(0, disk.getUsableSpace() - Math.min(total / 20, 1 << 30));
    }

    /** Makes directory entries durable. Only POSIX systems need and support an explicit directory sync. */
    private static void sync(Path directory) throws IOException {
        if (isPosix(directory)) {
            try (FileChannel opened = FileChannel.open(directory, StandardOpenOption.READ)) {
                opened.force(true);
            }
        }
    }

    private static FileAttribute<?>[] mode(Path path, String permissions) {
        return isPosix(path)
                ? new FileAttribute<?>[] {
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions))
                }
                : new FileAttribute<?>[0];
    }

    private static boolean isPosix(Path path) {
        return path.getFileSystem().supportedFileAttributeViews().contains("posix");
    }
}
