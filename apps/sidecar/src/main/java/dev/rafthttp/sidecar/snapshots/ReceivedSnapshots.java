package dev.rafthttp.sidecar.snapshots;

import dev.rafthttp.RaftCallback;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.spi.SnapshotReceiver;
import dev.rafthttp.spi.SnapshotStoreException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/**
 * The snapshot data that came from peers. Two snapshots with the same term and index share a file. Each of them has a claim
 * on it, and the file is deleted with the last claim. Otherwise, a node that deletes the first snapshot would also
 * delete the second, of which it may not have heard yet. Who may send the second is
 * the rule of {@link SnapshotReceiver#storing}.
 *
 * <p>Any thread. Guarded by its own lock, which is not held while snapshot data is stored.
 */
public final class ReceivedSnapshots implements SnapshotReceiver {
    private final FileSnapshotStore store;
    private final SnapshotReceiver storing;

    /** The claims on each file. A file without an entry has one claim, of an unknown member. */
    private final Map<Path, Claims> claims = new HashMap<>();

    private record Claims(long sender, int count) {}

    /** @param callback takes the message after its data has been stored */
    public ReceivedSnapshots(FileSnapshotStore store, RaftCallback callback) {
        this.store = store;
        this.storing = SnapshotReceiver.storing(store, callback);
    }

    @Override
    public CompletionStage<Void> receive(Message snapshot, InputStream snapshotData) throws Exception {
        SnapshotMetadata metadata = snapshot.getSnapshot().getMetadata();
        long term = metadata.getTerm();
        long index = metadata.getIndex();
        checkShare(snapshot.getFrom());
        // The claim comes first, so that the file stays if the node deletes the earlier snapshot meanwhile.
        claim(term, index, snapshot.getFrom());
        try {
            CompletionStage<Void> delivered = storing.receive(snapshot, snapshotData);
            storedBy(term, index, snapshot.getFrom());
            return delivered.whenComplete((taken, failure) -> {
                if (failure != null) {
                    giveBack(term, index, failure);
                }
            });
        } catch (Exception | Error e) {
            giveBack(term, index, e);
            throw e;
        }
    }

    /** A member whose snapshots take more than is left gets no further one, so that there is capacity for the next leader's. */
    private void checkShare(long sender) throws SnapshotStoreException {
        long stored = filesOf(sender).stream()
                .mapToLong(file -> file.toFile().length())
                .sum();
        try {
            long free = store.freeBytes();
            if (stored > free) {
                throw new IOException("snapshot storage limit exceeded: the node has not deleted " + stored
                        + " bytes from member " + Long.toHexString(sender) + ", and the last " + free
                        + " bytes are kept for other members");
            }
        } catch (IOException e) {
            throw new SnapshotStoreException(e);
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
    }

    private synchronized void storedBy(long term, long index, long sender) {
        claims.computeIfPresent(path(term, index), (file, before) -> new Claims(sender, before.count));
    }

    /** The snapshot data that is stored, by term and then by index. */
    List<FileSnapshotStore.Stored> list() throws IOException {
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
