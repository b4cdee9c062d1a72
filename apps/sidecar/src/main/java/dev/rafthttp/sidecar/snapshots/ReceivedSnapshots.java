package dev.rafthttp.sidecar.snapshots;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.RateLimitedLogger;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.spi.FileSnapshotStore.Stored;
import dev.rafthttp.spi.SnapshotReceiver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores snapshot data received from peers. Snapshots with the same group, term and index share a reference-counted
 * file, so that deleting one does not remove the data of another.
 *
 * <p>Files expire if the node does not delete them, and may be evicted earlier to free space. Recent files and the
 * latest file of each group are never evicted, because the node may still need them.
 *
 * <p>Thread-safe. The lock is not held while a snapshot is stored or delivered.
 */
public final class ReceivedSnapshots implements SnapshotReceiver {
    private static final Logger LOG = LoggerFactory.getLogger(ReceivedSnapshots.class);

    /**
     * The minimum age at which a file may be evicted. By then a running node will have started to download the file,
     * and deleting a file does not interrupt its download.
     */
    private static final Duration MIN_AGE = Duration.ofMinutes(5);

    /** The maximum number of stored files. Listing the directory uses about 500 bytes of heap per file. */
    private static final long MAX_FILES = MemoryBudget.HEAP_BYTES >> 13;

    private final FileSnapshotStore store;
    private final long maxFiles;
    private final RateLimitedLogger deletionLog = new RateLimitedLogger(ReceivedSnapshots.class);

    /**
     * The reference count of each file. A file without an entry is treated as having one reference from an unknown
     * member.
     */
    private final Map<FileSnapshotStore.Key, References> references = new HashMap<>();

    /** The files whose MsgSnap has not yet been delivered to the node. A file appears once for each pending message. */
    private final List<FileSnapshotStore.Key> arriving = new ArrayList<>();

    private record References(MemberId sender, int count) {}

    public ReceivedSnapshots(FileSnapshotStore store) {
        this(store, MAX_FILES);
    }

    ReceivedSnapshots(FileSnapshotStore store, long maxFiles) {
        this.store = store;
        this.maxFiles = maxFiles;
    }

    @Override
    public Path directory() {
        return store.directory();
    }

    @Override
    public long freeBytes() throws IOException {
        return store.freeBytes();
    }

    @Override
    public CompletionStage<Void> receive(Envelope snapshot, Path data, Function<Envelope, CompletionStage<Void>> raft)
            throws IOException {
        FileSnapshotStore.Key key = FileSnapshotStore.Key.of(snapshot);
        // Add the reference before storing the file, so that the file survives if the node concurrently deletes an
        // earlier snapshot with the same key.
        retain(key, snapshot.peer());
        try {
            CompletionStage<Void> delivered = store.receive(snapshot, data, raft);
            storedBy(key, snapshot.peer());
            return delivered.whenComplete((taken, failure) -> arrived(key, failure));
        } catch (IOException | RuntimeException e) {
            arrived(key, e);
            throw e;
        }
    }

    private synchronized void retain(FileSnapshotStore.Key key, MemberId sender) {
        References before = references.getOrDefault(key, new References(sender, Files.exists(path(key)) ? 1 : 0));
        references.put(key, new References(before.sender, before.count + 1));
        arriving.add(key);
    }

    private synchronized void storedBy(FileSnapshotStore.Key key, MemberId sender) {
        references.computeIfPresent(key, (any, before) -> new References(sender, before.count));
    }

    private synchronized void arrived(FileSnapshotStore.Key key, @Nullable Throwable failure) {
        arriving.remove(key);
        if (failure != null) {
            try {
                release(key);
            } catch (IOException e) {
                failure.addSuppressed(e);
            }
        }
    }

    /**
     * Releases a reference to a file, and deletes the file if no references remain. Returns whether the file existed.
     */
    synchronized boolean delete(FileSnapshotStore.Key key) throws IOException {
        boolean exists = Files.exists(path(key));
        if (exists) {
            release(key);
        }
        return exists;
    }

    private void release(FileSnapshotStore.Key key) throws IOException {
        References before = references.remove(key);
        if (before != null && before.count > 1) {
            references.put(key, new References(before.sender, before.count - 1));
        } else {
            store.delete(key);
        }
    }

    /**
     * Rejects a new snapshot if the sender's stored snapshots already occupy more space than remains free. This leaves
     * room for a snapshot from the next leader. The number of files per sender is limited in the same way.
     */
    @Override
    public synchronized void admit(MemberId sender, long partialBytes) throws IOException {
        checkFileLimit(sender);
        while (true) {
            long stored = references.entrySet().stream()
                    .filter(each -> each.getValue().sender.equals(sender))
                    .mapToLong(each -> path(each.getKey()).toFile().length())
                    .sum();
            long free = store.freeBytes() + partialBytes;
            if (stored <= free) {
                return;
            }
            List<Stored> evictable = evictable();
            if (evictable.isEmpty()) {
                throw new IOException("snapshot storage limit exceeded: already storing " + stored
                        + " bytes from member " + sender + "; the remaining " + free
                        + " bytes are reserved for other members; delete snapshot data that is no longer needed");
            }
            discard(evictable.get(0), "evicted to free space");
        }
    }

    private void checkFileLimit(MemberId sender) throws IOException {
        if (hasRoomForFile(sender)) {
            return;
        }
        // The node may have moved or deleted files without using the API.
        references.keySet().removeIf(key -> !Files.exists(path(key)) && !arriving.contains(key));
        for (Stored file : evictable()) {
            if (hasRoomForFile(sender)) {
                return;
            }
            if (references.containsKey(file.key())) {
                discard(file, "evicted to free space");
            }
        }
        if (!hasRoomForFile(sender)) {
            throw new IOException("snapshot file limit exceeded: already storing " + filesFrom(sender)
                    + " files from member " + sender + "; the remaining " + Math.max(0, maxFiles - references.size())
                    + " of " + maxFiles + " files are reserved for other members;"
                    + " delete snapshot data that is no longer needed");
        }
    }

    private boolean hasRoomForFile(MemberId sender) {
        return filesFrom(sender) < maxFiles - references.size();
    }

    private long filesFrom(MemberId sender) {
        return references.values().stream()
                .filter(each -> each.sender.equals(sender))
                .count();
    }

    @Override
    public synchronized void reclaimSpace(long neededBytes) throws IOException {
        List<Stored> evictable = evictable();
        if (store.freeBytes() + evictable.stream().mapToLong(Stored::bytes).sum() >= neededBytes) {
            for (Stored file : evictable) {
                if (store.freeBytes() < neededBytes) {
                    discard(file, "evicted to free space");
                }
            }
        }
    }

    /** Returns the files that may be evicted, oldest first. */
    private List<Stored> evictable() throws IOException {
        List<Stored> all = list();
        return IntStream.range(0, all.size() - 1)
                .filter(i -> all.get(i).key().group() == all.get(i + 1).key().group())
                .mapToObj(all::get)
                .filter(file -> isOlder(file, MIN_AGE))
                .sorted(Comparator.comparing(Stored::lastModified))
                .toList();
    }

    /** Deletes files older than the given age. */
    synchronized void expire(Duration age) {
        try {
            for (Stored file : list()) {
                if (isOlder(file, age)) {
                    discard(file, "expired");
                }
            }
        } catch (IOException e) {
            LOG.warn("failed to delete expired snapshot data: {}", Failures.brief(e));
        }
    }

    private boolean isOlder(Stored file, Duration age) {
        return file.lastModified().plus(age).isBefore(Instant.now()) && !arriving.contains(file.key());
    }

    private void discard(Stored file, String reason) throws IOException {
        references.remove(file.key());
        if (store.delete(file.key())) {
            deletionLog.warn(
                    "deleted snapshot data {} (stored at {}): {}",
                    SnapshotIds.of(file.key()),
                    file.lastModified(),
                    reason);
        }
    }

    /** Returns the stored snapshots, sorted by group, term and index. */
    List<Stored> list() throws IOException {
        return store.list();
    }

    /** Returns the path of a snapshot's data file, which may not exist. */
    Path path(FileSnapshotStore.Key key) {
        return store.path(key);
    }
}
