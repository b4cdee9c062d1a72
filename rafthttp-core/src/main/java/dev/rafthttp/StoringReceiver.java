package dev.rafthttp;

import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.store.SnapshotStore;
import dev.rafthttp.store.SnapshotStoreException;
import java.io.IOException;
import java.io.InputStream;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/**
 * Stores the databases of snapshots, and then gives their messages to Raft.
 *
 * <p>A later database of the same term and index replaces the earlier one, which Raft may be about to read. Therefore only
 * the member that sent the earlier one may send the later one, or the leader of a later term. Raft ignores snapshots of
 * earlier leaders, so the new leader must be able to replace them.
 *
 * <p>Any thread. Guarded by its own lock, which is not held while a database is stored.
 */
final class StoringReceiver implements SnapshotReceiver {
    /** Databases whose senders are remembered: more than arrive while Raft reads one of them. */
    private static final int KEPT = 1024;

    private final SnapshotStore store;
    private final RaftCallback callback;

    /** The senders of the last databases, in the order in which these came. */
    private final Map<Place, Sender> senders = new LinkedHashMap<>();

    private record Place(long term, long index) {}

    /** @param term in which the member was the leader */
    private record Sender(long member, long term) {}

    StoringReceiver(SnapshotStore store, RaftCallback callback) {
        this.store = store;
        this.callback = callback;
    }

    @Override
    public CompletionStage<Void> receive(Message snapshot, InputStream database) throws Exception {
        SnapshotMetadata metadata = snapshot.getSnapshot().getMetadata();
        Place place = new Place(metadata.getTerm(), metadata.getIndex());
        Sender sender = new Sender(snapshot.getFrom(), snapshot.getTerm());
        boolean isFirst = claim(place, sender);
        try {
            store(place, database);
            return callback.process(snapshot).whenComplete((taken, failure) -> {
                if (failure != null && isFirst) {
                    giveUp(place, sender);
                }
            });
        } catch (Exception | Error e) {
            if (isFirst) {
                giveUp(place, sender);
            }
            throw e;
        }
    }

    private void store(Place place, InputStream database) throws SnapshotStoreException {
        try {
            store.save(place.term, place.index, database);
        } catch (IOException e) {
            throw new SnapshotStoreException(e);
        }
    }

    /** Notes the sender of a database. Returns whether no earlier one of the same term and index is known. */
    private synchronized boolean claim(Place place, Sender sender) throws SnapshotStoreException {
        Sender before = senders.get(place);
        if (before != null && before.member != sender.member && Long.compareUnsigned(sender.term, before.term) <= 0) {
            throw new SnapshotStoreException(new IOException("member " + Long.toHexString(before.member)
                    + " has sent the snapshot of term " + Long.toUnsignedString(place.term) + " and index "
                    + Long.toUnsignedString(place.index) + " already"));
        }
        senders.put(place, sender);
        if (senders.size() > KEPT) {
            senders.remove(senders.keySet().iterator().next());
        }
        return before == null;
    }

    private synchronized void giveUp(Place place, Sender sender) {
        senders.remove(place, sender);
    }
}
