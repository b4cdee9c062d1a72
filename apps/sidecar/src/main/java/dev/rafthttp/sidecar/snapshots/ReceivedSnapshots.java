package dev.rafthttp.sidecar.snapshots;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.snapshot.SnapshotRetention;
import dev.rafthttp.internal.util.LogText;
import dev.rafthttp.raftpb.Message;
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
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The snapshot data that came from peers. Two snapshots with the same group, term and index share a file. Each of them has a claim
 * on it, and the file is deleted with the last claim. Otherwise, a node that deletes the first snapshot would also
 * delete the second, of which it may not have heard yet. Who may send the second is
 * the rule of {@link SnapshotReceiver#storing}.
 *
 * <p>A file that the node does not delete expires. It is evicted before that if its space is needed, unless it has just arrived or
 * is the latest of its group: the node may still have to read those.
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
    private final Map<SnapshotKey, Claims> claims = new HashMap<>();

    /** The files whose messages the node has not been given yet, once for each. */
    private final List<SnapshotKey> arriving = new ArrayList<>();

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
        return claiming(
                SnapshotKey.of(Envelope.NO_GROUP, snapshot),
                snapshot.getFrom(),
                () -> storing.receive(snapshot, new Evicting(snapshotData)));
    }

    @Override
    public CompletionStage<Void> receive(Message snapshot, Path snapshotData) throws Exception {
        return claiming(
                SnapshotKey.of(Envelope.NO_GROUP, snapshot),
                snapshot.getFrom(),
                () -> storing.receive(snapshot, snapshotData));
    }

    @Override
    public CompletionStage<Void> receive(Envelope snapshot, Path snapshotData) throws Exception {
        return claiming(
                SnapshotKey.of(snapshot.group(), snapshot.message()),
                snapshot.peer().value(),
                () -> storing.receive(snapshot, snapshotData));
    }

    private CompletionStage<Void> claiming(SnapshotKey key, long sender, Callable<CompletionStage<Void>> receiving)
            throws Exception {
        // The claim comes first, so that the file stays if the node deletes the earlier snapshot meanwhile.
        claim(key, sender);
        try {
            CompletionStage<Void> delivered = receiving.call();
            storedBy(key, sender);
            return delivered.whenComplete((taken, failure) -> {
                arrived(key);
                if (failure != null) {
                    giveBack(key, failure);
                }
            });
        } catch (Exception | Error e) {
            arrived(key);
            giveBack(key, e);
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
                    .mapToLong(key -> path(key).toFile().length())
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
        List<Stored> all = list();
        return IntStream.range(0, all.size() - 1)
                .filter(i -> all.get(i).group() == all.get(i + 1).group())
                .mapToObj(all::get)
                .filter(file -> isUnclaimedFor(file, MIN_AGE))
                .sorted(Comparator.comparing(Stored::stored))
                .toList();
    }

    /** Deletes the files that are older than an age. */
    synchronized void expire(Duration age) {
        try {
            for (Stored file : list()) {
                if (isUnclaimedFor(file, age)) {
                    discard(file, "it is older than --snapshot-max-age");
                }
            }
        } catch (IOException e) {
            LOG.warn("old snapshot data cannot be deleted: {}", e.toString());
        }
    }

    private boolean isUnclaimedFor(Stored file, Duration age) {
        return file.stored().plus(age).isBefore(Instant.now()) && !arriving.contains(SnapshotKey.of(file));
    }

    private void discard(Stored file, String why) throws IOException {
        claims.remove(SnapshotKey.of(file));
        if (store.ofGroup(file.group()).delete(file.term(), file.index())) {
            LOG.warn(
                    "deleted the snapshot data of term {} and index {}, which the node has left since {}: {}",
                    Long.toUnsignedString(file.term()),
                    Long.toUnsignedString(file.index()) + LogText.ofGroup(file.group()),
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

    private synchronized List<SnapshotKey> filesOf(long sender) {
        return claims.entrySet().stream()
                .filter(each -> each.getValue().sender == sender)
                .map(Map.Entry::getKey)
                .toList();
    }

    private void giveBack(SnapshotKey key, Throwable cause) {
        try {
            boolean ignored = release(key);
        } catch (IOException e) {
            cause.addSuppressed(e);
        }
    }

    private synchronized void claim(SnapshotKey key, long sender) {
        Claims before = claims.getOrDefault(key, new Claims(sender, Files.exists(path(key)) ? 1 : 0));
        claims.put(key, new Claims(before.sender, before.count + 1));
        arriving.add(key);
    }

    private synchronized void arrived(SnapshotKey key) {
        arriving.remove(key);
    }

    private synchronized void storedBy(SnapshotKey key, long sender) {
        claims.computeIfPresent(key, (any, before) -> new Claims(sender, before.count));
    }

    /** The snapshot data that is stored, by group, term and index. */
    List<Stored> list() throws IOException {
        return store.listAllGroups();
    }

    /**
     * Releases a claim. Deletes the file with the last claim.
     *
     * @return whether there was such a file
     */
    boolean delete(SnapshotKey key) throws IOException {
        return Files.exists(path(key)) && release(key);
    }

    private synchronized boolean release(SnapshotKey key) throws IOException {
        Claims before = claims.get(key);
        if (before != null && before.count > 1) {
            claims.put(key, new Claims(before.sender, before.count - 1));
            return true;
        }
        claims.remove(key);
        return store.ofGroup(key.group()).delete(key.term(), key.index());
    }

    /** The path of a snapshot's data file, which need not exist. */
    Path path(SnapshotKey key) {
        return store.ofGroup(key.group()).path(key.term(), key.index());
    }
}
