package dev.rafthttp.spi;

import dev.rafthttp.Envelope;
import dev.rafthttp.internal.util.SafeFiles;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Keeps the data of each snapshot in a file of one directory, readable by its owner only. Any thread; a directory belongs to one store.
 *
 * <p>Data is received under a temporary name, forced to the disk and then renamed, so that a file under its final name
 * is whole. A later one of the same term and index replaces it; whoever reads the earlier goes on reading that. No complete
 * file is removed but by {@link #delete}.
 *
 * <p>Snapshots do not fill the disk, which Raft's log may need: those that would take the last part of it, or go beyond a
 * quota of the directory, are refused.
 */
public final class FileSnapshotStore implements SnapshotStore {
    private static final String TEMPORARY_PREFIX = "receiving-";
    private static final String TEMPORARY_SUFFIX = ".tmp";
    private static final Pattern NAME =
            Pattern.compile("(?:group-([0-9a-f]{16})-)?([0-9a-f]{16})-([0-9a-f]{16})\\.snap\\.db");
    private static final int BUFFER_BYTES = 64 << 10;

    /** How much is written before the free space is looked at again. */
    private static final long BETWEEN_LOOKS = 4 << 20;

    /** How much is written between two syncs, so that little is left for the end. */
    private static final long BETWEEN_SYNCS = 64 << 20;

    /** What stays free on the disk: a twentieth, or this. */
    private static final long MOST_KEPT_FREE = 1 << 30;

    private static final int SHARE_KEPT_FREE = 20;

    private final Path folder;
    private final long maxBytes;
    private final long group;

    /** As {@link #FileSnapshotStore(Path, long)}, without a quota. */
    public FileSnapshotStore(Path folder) {
        this(folder, Long.MAX_VALUE);
    }

    /**
     * Makes the directory if there is none, and removes from it what a crash left half received.
     *
     * @param maxBytes of all files in the directory together, give or take a few MiB for each that is being received
     * @throws UncheckedIOException if the directory cannot be made, read or cleaned
     */
    public FileSnapshotStore(Path folder, long maxBytes) {
        this.maxBytes = maxBytes;
        this.group = Envelope.NO_GROUP;
        try {
            SafeFiles.createFolder(folder);
            // By its one name, without "." and links: servers of files refuse, or complain of, any other.
            this.folder = folder.toRealPath();
            removeLeftovers();
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "cannot keep snapshots in " + folder.toAbsolutePath() + ": " + e.getMessage(), e);
        }
    }

    private FileSnapshotStore(FileSnapshotStore whole, long group) {
        this.folder = whole.folder;
        this.maxBytes = whole.maxBytes;
        this.group = group;
    }

    /** A view of one group's snapshots. It shares the directory and the quota, and costs nothing to make. */
    @Override
    public FileSnapshotStore ofGroup(long id) {
        return new FileSnapshotStore(this, id);
    }

    private void removeLeftovers() throws IOException {
        try (DirectoryStream<Path> leftovers =
                Files.newDirectoryStream(folder, TEMPORARY_PREFIX + "*" + TEMPORARY_SUFFIX)) {
            for (Path leftover : leftovers) {
                Files.delete(leftover);
            }
        }
    }

    @Override
    public long save(long term, long index, InputStream data) throws IOException {
        Path temporary = Files.createTempFile(folder, TEMPORARY_PREFIX, TEMPORARY_SUFFIX);
        try {
            long bytes = write(temporary, data);
            SafeFiles.rename(temporary, path(term, index));
            return bytes;
        } catch (IOException | RuntimeException | Error e) {
            discard(temporary, e);
            throw e;
        }
    }

    /** Renames a file of this directory, and copies any other. */
    @Override
    public void save(long term, long index, Path data) throws IOException {
        if (folder.equals(data.getParent())) {
            SafeFiles.rename(data, path(term, index));
        } else {
            SnapshotStore.super.save(term, index, data);
        }
    }

    private long write(Path file, InputStream data) throws IOException {
        byte[] buffer = new byte[BUFFER_BYTES];
        long bytes = 0;
        long nextLook = 0;
        long synced = 0;
        try (FileChannel out = FileChannel.open(file, StandardOpenOption.WRITE)) {
            for (int read = data.read(buffer); read >= 0; read = data.read(buffer)) {
                if (bytes >= nextLook) {
                    checkFits();

                    nextLook = bytes + BETWEEN_LOOKS;
                }
                ByteBuffer piece = ByteBuffer.wrap(buffer, 0, read);
                while (piece.hasRemaining()) {
                    bytes += out.write(piece);
                }
                if (bytes - synced >= BETWEEN_SYNCS) {
                    out.force(false);
                    synced = bytes;
                }
            }
            out.force(true);
        }
        return bytes;
    }

    /** Looks at the directory each time, because whoever reads snapshot data may delete it without this store. */
    private void checkFits() throws IOException {
        FileStore disk = Files.getFileStore(folder);
        long keptFree = keptFree(disk);
        if (disk.getUsableSpace() < keptFree + BETWEEN_LOOKS) {
            throw new IOException("not enough space for snapshot data: " + disk.getUsableSpace()
                    + " bytes are free on the disk of " + folder + ", of which " + keptFree + " stay free");
        }
        if (maxBytes < Long.MAX_VALUE) {
            long stored = storedBytes();
            if (stored >= maxBytes) {
                throw new IOException("not enough space for snapshot data: " + folder + " has " + stored
                        + " of at most " + maxBytes + " bytes");
            }
        }
    }

    private static long keptFree(FileStore disk) throws IOException {
        return Math.min(disk.getTotalSpace() / SHARE_KEPT_FREE, MOST_KEPT_FREE);
    }

    /**
     * How many more bytes the disk and the quota allow now; 0 or more.
     *
     * @throws IOException if the directory cannot be read
     */
    public long freeBytes() throws IOException {
        FileStore disk = Files.getFileStore(folder);
        long ofQuota = maxBytes == Long.MAX_VALUE ? maxBytes : maxBytes - storedBytes();
        return Math.max(0, Math.min(disk.getUsableSpace() - keptFree(disk), ofQuota));
    }

    private long storedBytes() throws IOException {
        long bytes = 0;
        try (DirectoryStream<Path> files = Files.newDirectoryStream(folder)) {
            for (Path file : files) {
                try {
                    bytes += Files.size(file);
                } catch (NoSuchFileException deletedMeanwhile) {
                    // Takes no space.
                }
            }
        }
        return bytes;
    }

    private static void discard(Path temporary, Throwable cause) {
        try {
            Files.deleteIfExists(temporary);
        } catch (IOException e) {
            cause.addSuppressed(e);
        }
    }

    @Override
    public InputStream open(long term, long index) throws IOException {
        return Files.newInputStream(path(term, index));
    }

    /**
     * Removes snapshot data.
     *
     * @return whether there was one
     * @throws IOException if it cannot be removed
     */
    public boolean delete(long term, long index) throws IOException {
        return SafeFiles.delete(path(term, index));
    }

    /**
     * The data of one snapshot in the directory.
     *
     * @param group unsigned, or {@link Envelope#NO_GROUP}
     * @param term unsigned
     * @param index unsigned
     * @param bytes its size
     * @param stored when its last byte was written
     */
    public record Stored(long group, long term, long index, long bytes, Instant stored) {}

    /**
     * Lists the data of this store's group that is stored completely, by term and then by index.
     *
     * @throws IOException if the directory cannot be read
     */
    public List<Stored> list() throws IOException {
        return listAllGroups().stream().filter(each -> each.group == group).toList();
    }

    /**
     * Lists all data in the directory that is stored completely: that of no group first, then by group, term and index.
     *
     * @throws IOException if the directory cannot be read
     */
    public List<Stored> listAllGroups() throws IOException {
        List<Stored> all = new ArrayList<>();
        try (Stream<Path> files = Files.list(folder)) {
            for (Path file : files.sorted().toList()) {
                Matcher name = NAME.matcher(file.getFileName().toString());
                try {
                    if (name.matches()) {
                        all.add(new Stored(
                                name.group(1) == null
                                        ? Envelope.NO_GROUP
                                        : HexFormat.fromHexDigitsToLong(name.group(1)),
                                HexFormat.fromHexDigitsToLong(name.group(2)),
                                HexFormat.fromHexDigitsToLong(name.group(3)),
                                Files.size(file),
                                Files.getLastModifiedTime(file).toInstant()));
                    }
                } catch (NoSuchFileException deletedMeanwhile) {
                    // No longer stored.
                }
            }
        }
        return all;
    }

    /** The directory, by its real path. The transport also keeps the files {@code upload-*} of unfinished snapshots there. */
    public Path directory() {
        return folder;
    }

    /**
     * The file of snapshot data, whether or not there is one: {@code {term}-{index}.snap.db}, both as 16 hexadecimal digits, so
     * that the names stand in order and lead nowhere else. In a group the name begins with {@code group-{id}-}.
     */
    public Path path(long term, long index) {
        HexFormat hex = HexFormat.of();
        String prefix = group == Envelope.NO_GROUP ? "" : "group-" + hex.toHexDigits(group) + "-";
        return folder.resolve(prefix + hex.toHexDigits(term) + "-" + hex.toHexDigits(index) + ".snap.db");
    }
}
