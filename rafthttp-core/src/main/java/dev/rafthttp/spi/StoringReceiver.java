package dev.rafthttp.spi;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.SnapshotMetadata;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Stores the snapshot data of snapshots, and then gives their messages to Raft.
 *
 * <p>Later data of the same term and index replaces the earlier, which Raft may be about to read. Therefore, while the earlier
 * data arrives or is stored, only its sender may send the later, or the leader of a later term. Raft ignores snapshots of earlier
 * leaders, so the new leader must be able to replace them.
 *
 * <p>Any thread. Guarded by its own lock, which is not held while snapshot data is stored.
 */
final class StoringReceiver implements SnapshotReceiver {
    /** Snapshots whose senders are remembered: more than arrive while Raft reads one of them. */
    private static final int KEPT = 1024;

    private final SnapshotStore store;
    private final RaftCallback callback;

    /** The senders of the last snapshots, in the order in which these came. */
    private final Map<Place, Sender> senders = new LinkedHashMap<>();

    /** The senders of the data that is arriving. */
    private final List<Claim> arriving = new ArrayList<>();

    private record Claim(Place place, Sender sender) {}

    private record Place(long group, long term, long index) {}

    /** @param term in which the member was the leader */
    private record Sender(long member, long term) {}

    StoringReceiver(SnapshotStore store, RaftCallback callback) {
        this.store = store;
        this.callback = callback;
    }

    @Override
    public CompletionStage<Void> receive(Message snapshot, InputStream data) throws Exception {
        return receive(
                snapshot.getFrom(),
                Envelope.NO_GROUP,
                snapshot,
                claim -> store.save(claim.place.term, claim.place.index, checkedAtEnd(data, claim)),
                () -> callback.process(new Envelope(new MemberId(snapshot.getFrom()), Envelope.NO_GROUP, snapshot)));
    }

    @Override
    public CompletionStage<Void> receive(Message snapshot, Path data) throws Exception {
        return receive(
                snapshot.getFrom(),
                Envelope.NO_GROUP,
                snapshot,
                claim -> store.save(claim.place.term, claim.place.index, data),
                () -> callback.process(new Envelope(new MemberId(snapshot.getFrom()), Envelope.NO_GROUP, snapshot)));
    }

    @Override
    public CompletionStage<Void> receive(Envelope snapshot, Path data) throws Exception {
        return receive(
                snapshot.peer().value(),
                snapshot.group(),
                snapshot.message(),
                claim -> store.ofGroup(snapshot.group()).save(claim.place.term, claim.place.index, data),
                () -> callback.process(snapshot));
    }

    private interface Saving {
        void save(Claim claim) throws IOException;
    }

    private CompletionStage<Void> receive(
            long member, long group, Message snapshot, Saving saving, Callable<CompletionStage<Void>> toRaft)
            throws Exception {
        SnapshotMetadata metadata = snapshot.getSnapshot().getMetadata();
        Place place = new Place(group, metadata.getTerm(), metadata.getIndex());
        Sender sender = new Sender(member, snapshot.getTerm());
        Claim claim = new Claim(place, sender);
        Sender before = senderOf(place);
        if (before != null && !isStored(place)) {
            forget(new Claim(place, before));
        }
        begin(claim);
        boolean isFirst;
        try {
            saving.save(claim);
            isFirst = stored(claim);
        } catch (IOException e) {
            throw new SnapshotStoreException(e);
        } finally {
            end(claim);
        }
        try {
            return toRaft.call().whenComplete((taken, failure) -> {
                if (failure != null && isFirst) {
                    forget(claim);
                }
            });
        } catch (Exception | Error e) {
            if (isFirst) {
                forget(claim);
            }
            throw e;
        }
    }

    private boolean isStored(Place place) throws SnapshotStoreException {
        try {
            (place.group == Envelope.NO_GROUP ? store : store.ofGroup(place.group))
                    .open(place.term, place.index)
                    .close();
            return true;
        } catch (NoSuchFileException deleted) {
            return false;
        } catch (IOException e) {
            throw new SnapshotStoreException(e);
        }
    }

    private synchronized @Nullable Sender senderOf(Place place) {
        return senders.get(place);
    }

    private synchronized void begin(Claim claim) throws SnapshotStoreException {
        try {
            for (Claim other : arriving) {
                check(claim, other.place.equals(claim.place) ? other.sender : null);
            }
            check(claim, senders.get(claim.place));
        } catch (IOException e) {
            throw new SnapshotStoreException(e);
        }
        arriving.add(claim);
    }

    private static void check(Claim claim, @Nullable Sender before) throws IOException {
        Sender sender = claim.sender;
        if (before != null && before.member != sender.member && Long.compareUnsigned(sender.term, before.term) <= 0) {
            throw new IOException("member " + Long.toHexString(before.member) + " has sent the snapshot of term "
                    + Long.toUnsignedString(claim.place.term) + " and index " + Long.toUnsignedString(claim.place.index)
                    + " already");
        }
    }

    /** The data, which fails at its end if a later leader's has overtaken it. */
    private InputStream checkedAtEnd(InputStream data, Claim claim) {
        return new FilterInputStream(data) {
            @Override
            public int read() throws IOException {
                return checked(in.read());
            }

            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                return checked(in.read(target, offset, length));
            }

            private int checked(int read) throws IOException {
                if (read < 0) {
                    check(claim, senderOf(claim.place));
                }
                return read;
            }
        };
    }

    /** Returns whether no earlier data of the same term and index is known. */
    private synchronized boolean stored(Claim claim) {
        boolean isFirst = senders.put(claim.place, claim.sender) == null;
        if (senders.size() > KEPT) {
            senders.remove(senders.keySet().iterator().next());
        }
        return isFirst;
    }

    private synchronized void end(Claim claim) {
        arriving.remove(claim);
    }

    /** Raft will not read the data: it has deleted it, or has not taken the message. */
    private synchronized void forget(Claim claim) {
        senders.remove(claim.place, claim.sender);
    }
}
