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
 * Opens the files that the node names as snapshot data: regular files that are directly in one directory. Any thread.
 */
public final class SourceDirectory {
    /** The option that names the directory. Errors quote it. */
    public static final String OPTION = "--snapshot-source-dir";

    /** Without a separator, no link on the way can lead elsewhere. */
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_][A-Za-z0-9_.-]{0,254}");

    /** To close this file would release the sidecar's lock on the directory, if it has one. */
    private static final String LOCK = "rafthttp.lock";

    private final Optional<Path> directory;

    /** @param directory empty if the node may name no files */
    public SourceDirectory(Optional<Path> directory) {
        this.directory = directory;
    }

    /** @throws IllegalArgumentException if the name is not that of such a file, or the file cannot be read */
    SnapshotSource open(String name) {
        Path from = directory.orElseThrow(
                () -> RejectedRequestException.forbidden("no files are read: expected a start with " + OPTION));
        if (!NAME.matcher(name).matches() || name.equalsIgnoreCase(LOCK)) {
            throw new IllegalArgumentException("file \"" + name + "\": expected the name of a file in " + OPTION
                    + ", of letters, digits, _, . and -, that begins with neither . nor -");
        }
        Path file = from.resolve(name);
        if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
            throw new IllegalArgumentException(
                    "file \"" + name + "\": expected a regular file in " + from + ", and no link, pipe or device");
        }
        try {
            return SnapshotSource.of(FileChannel.open(file, StandardOpenOption.READ, LinkOption.NOFOLLOW_LINKS));
        } catch (IOException e) {
            throw new IllegalArgumentException(
                    "file \"" + name + "\": expected one that can be read, but " + Failures.brief(e), e);
        }
    }
}
