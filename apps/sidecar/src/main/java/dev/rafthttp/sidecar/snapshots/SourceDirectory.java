package dev.rafthttp.sidecar.snapshots;

import dev.rafthttp.SnapshotSource;
import dev.rafthttp.admin.http.RejectedRequestException;
import dev.rafthttp.internal.util.Failures;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Opens snapshot data files by name. Only regular files directly inside the source directory are allowed. Thread-safe.
 */
public final class SourceDirectory {
    /** The name of the command-line option that sets the directory. Used in error messages. */
    public static final String OPTION = "--snapshot-source-dir";

    /**
     * The pattern for valid file names. Path separators are not allowed, because a nested path could escape the
     * directory through a symbolic link.
     */
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_][A-Za-z0-9_.-]{0,254}");

    /**
     * The name of the directory lock file. This file must never be opened here, because closing any descriptor for it
     * would release the sidecar's POSIX lock.
     */
    private static final String LOCK = "rafthttp.lock";

    private final Optional<Path> directory;

    /** @param directory the source directory, or empty to disable sending files */
    public SourceDirectory(Optional<Path> directory) {
        this.directory = directory;
    }

    /** @throws IllegalArgumentException if the name is invalid or does not refer to a readable regular file */
    SnapshotSource open(String name) {
        Path from = directory.orElseThrow(
                () -> RejectedRequestException.forbidden("cannot send a snapshot file: " + OPTION + " is not set"));
        if (name.equalsIgnoreCase(LOCK)) {
            throw new IllegalArgumentException("invalid file name \"" + name + "\": it is reserved for the lock file");
        }
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException("invalid file name \"" + name
                    + "\": must contain only letters, digits, '_', '.' and '-', and must not start with '.' or '-'");
        }
        Path file = from.resolve(name);
        if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
            throw new IllegalArgumentException("cannot send file " + file + ": it is missing or not a regular file");
        }
        try {
            return SnapshotSource.of(FileChannel.open(file, StandardOpenOption.READ, LinkOption.NOFOLLOW_LINKS));
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot read file " + file + ": " + Failures.brief(e), e);
        }
    }
}
