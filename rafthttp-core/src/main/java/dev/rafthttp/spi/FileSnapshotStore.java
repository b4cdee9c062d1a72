package dev.rafthttp.spi;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.SafeFiles;
import dev.rafthttp.raftpb.SnapshotMetadata;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Keeps the data of each received snapshot in a file of one directory, readable by its owner only, and then gives the
 * message to Raft. Thread-safe; a directory belongs to one store.
 *
 * <p>A file under its final name is complete and durable. Only {@link #delete} removes it. Later data of the same
 * group, term and index replaces it, while those who read the earlier data go on reading that. Because Raft may be
 * about to read a file, only its sender or the leader of a later term may replace it.
 */
public final class FileSnapshotStore implements SnapshotReceiver {
    private static final HexFormat HEX = HexFormat.of();
    private static final Pattern NAME =
            Pattern.compile("(?:group-([0-9a-f]{16})-)?([0-9a-f]{16})-([0-9a-f]{16})\\.snap\\.db");

    /** Files whose senders are remembered: more than arrive while Raft reads one of them. */
    private static final int MAX_SENDERS = 1024;

    private final Path directory;
    private final long maxBytes;

    /** The senders of the last files, oldest first. Guarded by itself, which is also held to replace a file. */
    private final Map<Key, Sender> senders = new LinkedHashMap<>();

    /** @param term in which the member was the leader */
    private record Sender(MemberId member, long term) {
        boolean mayReplace(Sender earlier) {
            return member.equals(earlier.member) || Long.compareUnsigned(term, earlier.term) > 0;
        }
    }

    /**
     * What identifies a snapshot. All three numbers are unsigned.
     *
     * @param group the Raft group; 0 in a program with one group
     * @param term of the last entry in the snapshot
     * @param index of that entry
     */
    public record Key(long group, long term, long index) {
        /** The key of a MsgSnap's data. */
        public static Key of(Envelope snapshot) {
            SnapshotMetadata metadata = snapshot.message().getSnapshot().getMetadata();
            return new Key(snapshot.group(), metadata.getTerm(), metadata.getIndex());
        }
    }

    /**
     * The data of one snapshot in the directory.
     *
     * @param key of the snapshot
     * @param bytes its size
     * @param stored when its last byte was written
     */
    public record Stored(Key key, long bytes, Instant stored) {}

    /** As {@link #FileSnapshotStore(Path, long)}, without a quota. */
    public FileSnapshotStore(Path directory) {
        this(directory, Long.MAX_VALUE);
    }

    /**
     * Creates the directory if it does not exist.
     *
     * @param maxBytes of all files in the directory together, give or take 8 MiB for each that is being received
     * @throws UncheckedIOException if the directory cannot be created
     */
    public FileSnapshotStore(Path directory, long maxBytes) {
        this.maxBytes = maxBytes;
        try {
            SafeFiles.createFolder(directory);
            this.directory = directory.toRealPath();
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "cannot keep snapshots in " + directory.toAbsolutePath() + ": " + Failures.brief(e), e);
        }
    }

    @Override
    public Path directory() {
        return directory;
    }

    @Override
    public CompletionStage<Void> receive(Envelope snapshot, Path data, Function<Envelope, CompletionStage<Void>> raft)
            throws IOException {
        Key key = Key.of(snapshot);
        Sender sender = new Sender(snapshot.peer(), snapshot.message().getTerm());
        boolean isFirst = store(key, sender, data);
        return raft.apply(snapshot).whenComplete((taken, failure) -> {
            // Raft will not read the data, so any member may replace it.
            if (failure != null && isFirst) {
                synchronized (senders) {
                    senders.remove(key, sender);
                }
            }
        });
    }

    /** Returns whether no earlier data of the same key is in use. */
    private boolean store(Key key, Sender sender, Path data) throws IOException {
        synchronized (senders) {
            Sender earlier = Files.exists(path(key)) ? senders.get(key) : null;
            if (earlier != null && !sender.mayReplace(earlier)) {
                throw new IOException("member " + earlier.member + " has sent the snapshot of term "
                        + Long.toUnsignedString(key.term) + " and index " + Long.toUnsignedString(key.index)
                        + " already");
            }
            SafeFiles.rename(data, path(key));
            senders.put(key, sender);
            if (senders.size() > MAX_SENDERS) {
                senders.remove(senders.keySet().iterator().next());
            }
            return earlier == null;
        }
    }

    /** What the disk and the quota allow. Lists the directory each time, because others may delete files. */
    @Override
    public long freeBytes() throws IOException {
        long ofQuota = maxBytes;
        if (maxBytes < Long.MAX_VALUE) {
            ofQuota -= SafeFiles.list(directory).values().stream()
                    .mapToLong(BasicFileAttributes::size)
                    .sum();
        }
        return Math.max(0, Math.min(SnapshotReceiver.super.freeBytes(), ofQuota));
    }

    /** The file with the data of a MsgSnap that Raft has been given. */
    public Path path(Envelope snapshot) {
        return path(Key.of(snapshot));
    }

    /**
     * The file of a snapshot, whether or not it exists: {@code TERM-INDEX.snap.db}, after {@code group-ID-} unless the
     * group is 0. Each number has 16 hexadecimal digits, so that the names sort.
     */
    public Path path(Key key) {
        String prefix = key.group == 0 ? "" : "group-" + HEX.toHexDigits(key.group) + "-";
        return directory.resolve(prefix + HEX.toHexDigits(key.term) + "-" + HEX.toHexDigits(key.index) + ".snap.db");
    }

    /**
     * Durably removes the data of a snapshot.
     *
     * @return whether it existed
     * @throws IOException if it cannot be removed
     */
    public boolean delete(Key key) throws IOException {
        return SafeFiles.delete(path(key));
    }

    /**
     * Lists the complete snapshots by group, term and index.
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
