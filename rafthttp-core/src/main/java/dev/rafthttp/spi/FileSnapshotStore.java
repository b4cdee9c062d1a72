package dev.rafthttp.spi;

import dev.rafthttp.Envelope;
import dev.rafthttp.internal.io.SafeFiles;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.raftpb.SnapshotMetadata;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Stores each received snapshot in a file that only its owner can read, and then passes the message to Raft.
 * Thread-safe. A directory must not be shared between stores.
 *
 * <p>Once a file has its final name, it is complete and durable, and it is kept until {@link #delete} is called. A
 * later snapshot with the same group, term and index replaces the file without affecting open readers. Windows cannot
 * replace a file that is open, so that transfer fails there, and the stored snapshot remains.
 */
public final class FileSnapshotStore implements SnapshotReceiver {
    private static final HexFormat HEX = HexFormat.of();
    private static final Pattern NAME =
            Pattern.compile("(?:group-([0-9a-f]{16})-)?([0-9a-f]{16})-([0-9a-f]{16})\\.snap\\.db");

    private final Path directory;
    private final long maxBytes;

    /** Looked up only once, because that reads the system's table of mounts. */
    private volatile @Nullable FileStore disk;

    /**
     * Identifies a snapshot. All numbers are unsigned.
     *
     * @param group the group ID, or {@link Envelope#NO_GROUP}
     * @param term the term of the snapshot's last entry
     * @param index the index of the snapshot's last entry
     */
    public record Key(long group, long term, long index) {
        /** Returns the key for a MsgSnap. */
        public static Key of(Envelope snapshot) {
            SnapshotMetadata metadata = snapshot.message().getSnapshot().getMetadata();
            return new Key(snapshot.group(), metadata.getTerm(), metadata.getIndex());
        }
    }

    /**
     * A snapshot file in the directory. The constructor is not API, because a release may add components.
     *
     * @param key the snapshot's key
     * @param bytes the file size
     * @param lastModified the time of the last write
     */
    public record Stored(Key key, long bytes, Instant lastModified) {}

    /** Creates a store like {@link #FileSnapshotStore(Path, long)}, without a quota. */
    public FileSnapshotStore(Path directory) {
        this(directory, Long.MAX_VALUE);
    }

    /**
     * Creates a store. If the directory does not exist, it is created, and only its owner can access it.
     *
     * @param maxBytes the quota for all files in the directory, including the space that transfers have reserved
     * @throws UncheckedIOException if the directory cannot be created, or, on a platform that syncs directories, cannot
     *     be written or synced. A full disk is no error
     */
    public FileSnapshotStore(Path directory, long maxBytes) {
        this.maxBytes = maxBytes;
        try {
            this.directory = create(directory);
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "cannot create the snapshot directory " + directory.toAbsolutePath() + ": " + Failures.brief(e), e);
        }
        try {
            if (Files.exists(this.directory)) {
                // The transport deletes a file with such a name if a crash leaves it behind.
                SafeFiles.probe(this.directory.resolve("upload-" + UUID.randomUUID() + ".tmp"));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "cannot write to or sync the snapshot directory " + directory.toAbsolutePath() + ": "
                            + Failures.brief(e) + "; use a writable file system that supports fsync on directories",
                    e);
        }
    }

    private static Path create(Path directory) throws IOException {
        try {
            SafeFiles.createDirectories(directory);
            return directory.toRealPath();
        } catch (IOException e) {
            SafeFiles.throwUnlessOutOfSpace(e, directory);
            // The transport tries again for each snapshot.
            return directory.toAbsolutePath();
        }
    }

    @Override
    public Path directory() {
        return directory;
    }

    @Override
    public CompletionStage<Void> receive(Envelope snapshot, Path data, Function<Envelope, CompletionStage<Void>> raft)
            throws IOException {
        SafeFiles.rename(data, path(snapshot));
        return raft.apply(snapshot);
    }

    /**
     * Returns the free space on the disk or the remaining quota, whichever is less. With a quota, each call lists
     * the directory, because other code may add or delete files.
     */
    @Override
    public long freeBytes() throws IOException {
        long quotaLeft = maxBytes;
        if (maxBytes < Long.MAX_VALUE) {
            quotaLeft -= SafeFiles.list(directory).values().stream()
                    .mapToLong(BasicFileAttributes::size)
                    .sum();
        }
        FileStore known = disk;
        if (known == null) {
            known = Files.getFileStore(directory);
            disk = known;
        }
        return Math.max(0, Math.min(SafeFiles.spareBytes(known), quotaLeft));
    }

    /** Returns the data file of a MsgSnap that was passed to {@code RaftCallback.processSnapshot}. */
    public Path path(Envelope snapshot) {
        return path(Key.of(snapshot));
    }

    /**
     * Returns the path for a key, whether or not the file exists. The name is {@code TERM-INDEX.snap.db}, prefixed with
     * {@code group-ID-} unless the group is 0. Numbers have 16 hexadecimal digits, so names sort numerically.
     */
    public Path path(Key key) {
        String prefix = key.group == 0 ? "" : "group-" + HEX.toHexDigits(key.group) + "-";
        return directory.resolve(prefix + HEX.toHexDigits(key.term) + "-" + HEX.toHexDigits(key.index) + ".snap.db");
    }

    /**
     * Durably deletes a snapshot's file.
     *
     * @return whether the file existed
     * @throws IOException if the file cannot be deleted
     */
    public boolean delete(Key key) throws IOException {
        return SafeFiles.delete(path(key));
    }

    /**
     * Lists the complete snapshots, sorted by group, term and index.
     *
     * @throws IOException if the directory cannot be read
     */
    public List<Stored> list() throws IOException {
        List<Stored> all = new ArrayList<>();
        SafeFiles.list(directory).forEach((file, attributes) -> {
            Matcher name = NAME.matcher(file.getFileName().toString());
            if (name.matches()) {
                Key key = new Key(
                        name.group(1) == null ? 0 : HexFormat.fromHexDigitsToLong(name.group(1)),
                        HexFormat.fromHexDigitsToLong(name.group(2)),
                        HexFormat.fromHexDigitsToLong(name.group(3)));
                all.add(new Stored(
                        key, attributes.size(), attributes.lastModifiedTime().toInstant()));
            }
        });
        return all;
    }
}
