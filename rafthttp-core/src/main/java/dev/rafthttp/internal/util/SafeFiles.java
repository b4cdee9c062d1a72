package dev.rafthttp.internal.util;

import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Size-limited file reads and durable directory operations. All methods block. */
public final class SafeFiles {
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

    /** Lists a directory sorted by name, skipping files that are deleted concurrently. */
    public static SortedMap<Path, BasicFileAttributes> list(Path directory) throws IOException {
        SortedMap<Path, BasicFileAttributes> all = new TreeMap<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
            for (Path file : files) {
                try {
                    all.put(file, Files.readAttributes(file, BasicFileAttributes.class));
                } catch (NoSuchFileException deletedMeanwhile) {
                    // Skip the deleted file.
                }
            }
        }
        return all;
    }

    /** Durably creates a directory and any missing parents. */
    public static void createDirectories(Path directory) throws IOException {
        Path absolute = directory.toAbsolutePath();
        Path parent = absolute.getParent();
        // Check first, because Files.createDirectories fails for a symbolic link to a directory.
        if (parent != null && !Files.isDirectory(absolute)) {
            createDirectories(parent);
            Files.createDirectories(absolute);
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

    /** Makes directory entries durable. Only POSIX systems need and support an explicit directory sync. */
    private static void sync(Path directory) throws IOException {
        if (directory.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            try (FileChannel opened = FileChannel.open(directory, StandardOpenOption.READ)) {
                opened.force(true);
            }
        }
    }
}
