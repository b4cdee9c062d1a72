package dev.rafthttp.sidecar.snapshots;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.snapshot.SnapshotRetention;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.spi.FileSnapshotStore.Stored;
import dev.rafthttp.spi.SnapshotReceiver;
import dev.rafthttp.spi.SnapshotStoreException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The snapshot data that came from peers. Two snapshots with the same term and index share a file. Each of them has a claim
 * on it, and the file is deleted with the last claim. Otherwise, a node that deletes the first snapshot would also
 * delete the second, of which it may not have heard yet. Who may send the second is
 * the rule of {@link SnapshotReceiver#storing}.
 *
 * <p>A file that the node does not delete expires. It is evicted before that if its space is needed, unless it has just arrived or
 * is the latest: the node may still have to read those.
 *
 * <p>Any thread. Guarded by its own lock, which is not held while snapshot data is stored.
 */
public final class ReceivedSnapshots implements SnapshotReceiver, SnapshotRetention {
    private static final Logger LOG = LoggerFactory.getLogger(ReceivedSnapshots.class);

    /** A node that runs has begun to read by then, and a read that has begun outlasts the file. */
    static final Duration MIN_AGE = Duration.ofMinutes(5);

    /** The store looks at the free space after so many bytes of a stream, and wants as many again. */
    private static final long STRIDE_BYTES = 4 << 20;

    private final FileSnapshotStore store;
    private final SnapshotReceiver storing;

    /** The claims on each file. A file without an entry has one claim, of an unknown member. */
    private final Map<Path, Claims> claims = new HashMap<>();

    /** The files whose messages the node has not been given yet, once for each. */
    private final List<Path> arriving = new ArrayList<>();

    private record Claims(long sender, int count) {}

    /** @param callback takes the message after its data has been stored */
    public ReceivedSnapshots(FileSnapshotStore store, RaftCallback callback) {
        this.store = store;
        this.storing = SnapshotReceiver.storing(store, callback);
    }

    @Override
    public CompletionStage<Void> receive(Message snapshot, InputStream snapshotData) throws Exception {
        try {
            checkShare(snapshot.getFrom(), 0);
        } catch (IOException e) {
            throw new SnapshotStoreException(e);
        }
        return claiming(snapshot, () -> storing.receive(snapshot, new Evicting(snapshotData)));
    }

    @Override
    public CompletionStage<Void> receive(Message snapshot, Path snapshotData) throws Exception {
        return claiming(snapshot, () -> storing.receive(snapshot, snapshotData));
    }

    private CompletionStage<Void> claiming(Message snapshot, Callable<CompletionStage<Void>> receiving)
            throws Exception {
        SnapshotMetadata metadata = snapshot.getSnapshot().getMetadata();
        long term = metadata.getTerm();
        long index = metadata.getIndex();
        // The claim comes first, so that the file stays if the node deletes the earlier snapshot meanwhile.
        claim(term, index, snapshot.getFrom());
        try {
            CompletionStage<Void> delivered = receiving.call();
            storedBy(term, index, snapshot.getFrom());
            return delivered.whenComplete((taken, failure) -> {
                arrived(term, index);
                if (failure != null) {
                    giveBack(term, index, failure);
                }
            });
        } catch (Exception | Error e) {
            arrived(term, index);
            giveBack(term, index, e);
            throw e;
        }
    }

    @Override
    public void admit(MemberId sender, long partialBytes) throws IOException {
        checkShare(sender.value(), partialBytes);
    }

    /** A member whose snapshots take more than is left gets no further one, so that there is capacity for the next leader's. */
    private void checkShare(long sender, long partialBytes) throws IOException {
        while (true) {
            long stored = filesOf(sender).stream()
                    .mapToLong(file -> file.toFile().length())
                    .sum();
            long free = store.freeBytes() + partialBytes;
            if (stored <= free) {
                return;
            }
            if (!evictOldest()) {
                throw new IOException("snapshot storage limit exceeded: the node has not deleted " + stored
                        + " bytes from member " + Long.toHexString(sender) + ", and the last " + free
                        + " bytes are kept for other members");
            }
        }
    }

    @Override
    public long evictableBytes() throws IOException {
        return evictable().stream().mapToLong(Stored::bytes).sum();
    }

    @Override
    public void evict(long freeBytes) throws IOException {
        boolean isEvicted = true;
        while (isEvicted && store.freeBytes() < freeBytes) {
            isEvicted = evictOldest();
        }
    }

    private synchronized boolean evictOldest() throws IOException {
        List<Stored> files = evictable();
        if (!files.isEmpty()) {
            discard(files.get(0), "its space is needed");
        }
        return !files.isEmpty();
    }

    /** The oldest first. */
    private synchronized List<Stored> evictable() throws IOException {
        List<Stored> all = store.list();
        return all.stream()
                .limit(Math.max(0, all.size() - 1))
                .filter(file -> isUnclaimedFor(file, MIN_AGE))
                .sorted(Comparator.comparing(Stored::stored))
                .toList();
    }

    /** Deletes the files that are older than an age. */
    synchronized void expire(Duration age) {
        try {
            for (Stored file : store.list()) {
                if (isUnclaimedFor(file, age)) {
                    discard(file, "it is older than --snapshot-max-age");
                }
            }
        } catch (IOException e) {
            LOG.warn("old snapshot data cannot be deleted: {}", e.toString());
        }
    }

    private boolean isUnclaimedFor(Stored file, Duration age) {
        return file.stored().plus(age).isBefore(Instant.now()) && !arriving.contains(path(file.term(), file.index()));
    }

    private void discard(Stored file, String why) throws IOException {
        claims.remove(path(file.term(), file.index()));
        if (store.delete(file.term(), file.index())) {
            LOG.warn(
                    "deleted the snapshot data of term {} and index {}, which the node has left since {}: {}",
                    Long.toUnsignedString(file.term()),
                    Long.toUnsignedString(file.index()),
                    file.stored(),
                    why);
        }
    }

    /** Makes space while data of an unknown size is read. */
    private final class Evicting extends FilterInputStream {
        private long allowance;

        Evicting(InputStream data) {
            super(data);
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            int count = in.read(target, offset, length);
            if (count > 0 && allowance <= 0) {
                evict(STRIDE_BYTES);
                allowance = STRIDE_BYTES;
            }
            allowance -= count;
            return count;
        }
    }

    private synchronized List<Path> filesOf(long sender) {
        return claims.entrySet().stream()
                .filter(each -> each.getValue().sender == sender)
                .map(Map.Entry::getKey)
                .toList();
    }

    private void giveBack(long term, long index, Throwable cause) {
        try {
            boolean ignored = release(path(term, index), term, index);
        } catch (IOException e) {
            cause.addSuppressed(e);
        }
    }

    private synchronized void claim(long term, long index, long sender) {
        Path file = path(term, index);
        Claims before = claims.getOrDefault(file, new Claims(sender, Files.exists(file) ? 1 : 0));
        claims.put(file, new Claims(before.sender, before.count + 1));
        arriving.add(file);
    }

    private synchronized void arrived(long term, long index) {
        arriving.remove(path(term, index));
    }

    private synchronized void storedBy(long term, long index, long sender) {
        claims.computeIfPresent(path(term, index), (file, before) -> new Claims(sender, before.count));
    }

    /** The snapshot data that is stored, by term and then by index. */
    List<Stored> list() throws IOException {
        return store.list();
    }

    /**
     * Releases a claim. Deletes the file with the last claim.
     *
     * @return whether there was such a file
     */
    boolean delete(long term, long index) throws IOException {
        Path file = path(term, index);
        return Files.exists(file) && release(file, term, index);
    }

    private synchronized boolean release(Path file, long term, long index) throws IOException {
        Claims before = claims.get(file);
        if (before != null && before.count > 1) {
            claims.put(file, new Claims(before.sender, before.count - 1));
            return true;
        }
        claims.remove(file);
        return store.delete(term, index);
    }

    /** The path of a snapshot's data file, which need not exist. */
    Path path(long term, long index) {
        return store.path(term, index);
    }
}
