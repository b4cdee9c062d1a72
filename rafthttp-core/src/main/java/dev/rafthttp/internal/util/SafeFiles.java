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

/** Reads files within a limit, and makes changes of directories durable. Every method blocks. */
public final class SafeFiles {
    private SafeFiles() {}

    /** The content of a regular file; empty if it has more than {@code maxBytes}. */
    public static Optional<byte[]> read(Path file, int maxBytes) throws IOException {
        // Opening a FIFO would block until it has a writer.
        if (!Files.readAttributes(file, BasicFileAttributes.class).isRegularFile()) {
            throw new IOException("not a regular file");
        }
        try (InputStream in = Files.newInputStream(file)) {
            byte[] content = in.readNBytes(maxBytes);
            return in.read() < 0 ? Optional.of(content) : Optional.empty();
        }
    }

    /** The files of a directory by name, without those that are deleted while it is read. */
    public static SortedMap<Path, BasicFileAttributes> list(Path directory) throws IOException {
        SortedMap<Path, BasicFileAttributes> all = new TreeMap<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
            for (Path file : files) {
                try {
                    all.put(file, Files.readAttributes(file, BasicFileAttributes.class));
                } catch (NoSuchFileException deletedMeanwhile) {
                    // No longer one of them.
                }
            }
        }
        return all;
    }

    /** Creates a directory and its parents, if they do not exist, so that they survive a power cut. */
    public static void createFolder(Path folder) throws IOException {
        Path absolute = folder.toAbsolutePath();
        Path parent = absolute.getParent();
        // Checked first, because createDirectories fails for a symbolic link to a directory.
        if (parent != null && !Files.isDirectory(absolute)) {
            createFolder(parent);
            Files.createDirectories(absolute);
            sync(parent);
        }
    }

    /** Renames a file whose content has been synced, in one step that survives a power cut. */
    public static void rename(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        sync(to.toAbsolutePath().resolveSibling(""));
    }

    /** Deletes a file, so that it stays deleted after a power cut. Returns whether there was one. */
    public static boolean delete(Path file) throws IOException {
        boolean existed = Files.deleteIfExists(file);
        sync(file.toAbsolutePath().resolveSibling(""));
        return existed;
    }

    /** A file's name is as durable as its directory. Only POSIX systems open one to sync it; others do so by themselves. */
    private static void sync(Path folder) throws IOException {
        if (folder.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            try (FileChannel opened = FileChannel.open(folder, StandardOpenOption.READ)) {
                opened.force(true);
            }
        }
    }
}
