package dev.rafthttp.examples.raft;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/**
 * Writes files so that they survive a power loss, and other users cannot read them. It keeps none open, because Windows
 * could not replace it.
 */
final class DurableFiles {
    /** Java cannot open a directory on Windows. */
    private static final boolean CAN_SYNC_DIRECTORY =
            !System.getProperty("os.name").startsWith("Windows");

    interface Content {
        void writeTo(FileChannel file) throws IOException;
    }

    private DurableFiles() {}

    /** Creates a directory unless it exists. An existing one keeps its permissions, because it may be shared. */
    static void createDirectories(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            Files.createDirectories(directory, permissions(directory, "rwx------"));
        }
    }

    /** Appends to a file. A crash can leave any part of the content unwritten. */
    static void append(Path file, Content content) throws IOException {
        writeAndSync(file, content, APPEND);
    }

    /** Creates or replaces a file. After a crash, it has either its old or its new content. */
    static void replace(Path file, Content content) throws IOException {
        Path temporary = file.resolveSibling("temporary");
        Files.deleteIfExists(temporary);
        writeAndSync(temporary, content, CREATE_NEW, WRITE);
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
        if (CAN_SYNC_DIRECTORY) {
            try (FileChannel directory = FileChannel.open(file.toAbsolutePath().getParent(), READ)) {
                directory.force(true);
            }
        }
    }

    /** Opens or creates a file that is only ever overwritten in place. The caller must close it. */
    static FileChannel openPrivate(Path file) throws IOException {
        return FileChannel.open(file, Set.of(CREATE, WRITE), permissions(file, "rw-------"));
    }

    private static void writeAndSync(Path file, Content content, OpenOption... options) throws IOException {
        try (FileChannel channel = FileChannel.open(file, Set.of(options), permissions(file, "rw-------"))) {
            content.writeTo(channel);
            channel.force(true);
        }
    }

    private static FileAttribute<?>[] permissions(Path path, String permissions) {
        return path.getFileSystem().supportedFileAttributeViews().contains("posix")
                ? new FileAttribute<?>[] {
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions))
                }
                : new FileAttribute<?>[0];
    }
}
