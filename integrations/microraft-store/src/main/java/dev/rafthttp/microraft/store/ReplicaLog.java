package dev.rafthttp.microraft.store;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.microraft.MemberEndpoint;
import dev.rafthttp.microraft.internal.SharedStore;
import io.microraft.RaftEndpoint;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.log.SnapshotEntry;
import io.microraft.model.persistence.RaftEndpointPersistentState;
import io.microraft.model.persistence.RaftTermPersistentState;
import io.microraft.persistence.RestoredRaftState;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/**
 * Writes one replica's state. A crash preserves a prefix of the writes, so their order is such that {@link
 * ReplicaReader} can restore every prefix. Confined to the replica's executor.
 */
final class ReplicaLog implements SharedStore.Log {
    private final long group;
    private final BatchWriter writer;
    private final ReplicaFormat format;
    private final Runnable onCreated;
    private final Consumer<ReplicaLog> onClosed;
    private final CompletableFuture<IOException> failure = new CompletableFuture<>();

    /** By log index. A replica may take a snapshot of its own while it receives a later one. */
    private final NavigableMap<Long, IncompleteSnapshot> incomplete = new TreeMap<>();

    /** The IDs that a new replica must not have. Empty if the group has a stored replica. */
    private final Set<Long> deletedReplicas = new HashSet<>();

    /** The index of the complete snapshot, or 0. */
    private long snapshotIndex;

    /** No entry up to this index is stored. RocksDB handles deletions best if their ranges do not overlap. */
    private long truncatedIndex;

    /** The batch with the last write. */
    private BatchWriter.@Nullable Batch last;

    private Optional<String> lossOfLog = Optional.empty();
    private boolean isClosed;

    private record IncompleteSnapshot(ByteString description, int term, int chunkCount, BitSet chunks) {}

    ReplicaLog(
            long group, BatchWriter writer, ReplicaFormat format, Runnable onCreated, Consumer<ReplicaLog> onClosed) {
        this.group = group;
        this.writer = writer;
        this.format = format;
        this.onCreated = onCreated;
        this.onClosed = onClosed;
    }

    /** Reads the stored state, and deletes the entries that are not part of it. */
    RestoredRaftState restore(DatabaseReader database) throws IOException, RocksDBException {
        // The group's previous replica may have left writes behind.
        writer.syncAll();
        RestoredRaftState state = new ReplicaReader(database, group, format).read();
        lossOfLog = Optional.ofNullable(database.get(Keys.of(group, Keys.LOSS)))
                .map(evidence -> new String(evidence, StandardCharsets.UTF_8));
        SnapshotEntry snapshot = state.getSnapshotEntry();
        snapshotIndex = snapshot == null ? 0 : snapshot.getIndex();
        truncatedIndex = snapshotIndex;
        // The later entries go first, because the one at the snapshot's index is the evidence that they are stale.
        long end = snapshotIndex + state.getLogEntries().size();
        for (Keys.Range unused : List.of(entries(end + 1, Long.MAX_VALUE), entries(0, snapshotIndex))) {
            if (!database.isEmpty(unused)) {
                delete(unused);
            }
        }
        return state;
    }

    void readTombstones(DatabaseReader database) throws IOException, RocksDBException {
        database.scan(Keys.ofTombstones(group), (replica, empty) -> deletedReplicas.add(replica));
    }

    @Override
    public void checkReplica(RaftEndpoint local) {
        if (deletedReplicas.contains(MemberEndpoint.idOf(local))) {
            throw new IllegalArgumentException("cannot start replica " + local
                    + (group == Envelope.NO_GROUP ? "" : " of group " + Long.toUnsignedString(group))
                    + ": it was deleted from this store, and has forgotten its votes; use a new replica ID");
        }
    }

    @Override
    public Optional<String> lossOfLog() {
        return lossOfLog;
    }

    @Override
    public void persistAndFlushLossOfLog(String evidence) throws IOException {
        put(Keys.of(group, Keys.LOSS), ByteString.copyFromUtf8(evidence));
        flush();
    }

    @SuppressWarnings("unchecked") // A snapshot's operation is its list of chunks.
    void importState(RestoredRaftState state) throws IOException {
        SnapshotEntry snapshot = state.getSnapshotEntry();
        if (snapshot != null && SnapshotEntry.isNonInitial(snapshot)) {
            for (SnapshotChunk chunk : (List<SnapshotChunk>) snapshot.getOperation()) {
                persistSnapshotChunk(chunk);
            }
            persistIfEmpty(snapshot);
        }
        persistLogEntries(state.getLogEntries());
        persistAndFlushTerm(state.getTermPersistentState());
        persistAndFlushLocalEndpoint(state.getLocalEndpointPersistentState());
        persistAndFlushInitialGroupMembers(state.getInitialGroupMembers());
    }

    @Override
    public void persistAndFlushLocalEndpoint(RaftEndpointPersistentState state) throws IOException {
        put(Keys.of(group, Keys.ENDPOINT), format.write(state));
        flush();
    }

    @Override
    public void persistAndFlushInitialGroupMembers(RaftGroupMembersView members) throws IOException {
        put(Keys.of(group, Keys.INITIAL_MEMBERS), format.write(members));
        flush();
        onCreated.run();
    }

    @Override
    public void persistAndFlushTerm(RaftTermPersistentState state) throws IOException {
        persistTerm(state);
        flush();
    }

    @Override
    public void persistTerm(RaftTermPersistentState state) throws IOException {
        put(Keys.of(group, Keys.TERM), format.write(state));
    }

    @Override
    public void persistLogEntries(List<LogEntry> entries) throws IOException {
        for (LogEntry entry : entries) {
            put(Keys.of(group, Keys.ENTRY, entry.getIndex(), 0), format.write(entry));
        }
    }

    @Override
    public void persistSnapshotChunk(SnapshotChunk chunk) throws IOException {
        long index = chunk.getIndex();
        if (index <= snapshotIndex) {
            throw new IOException("cannot store a chunk of snapshot " + index + ": snapshot " + snapshotIndex
                    + " is already complete");
        }
        ByteString content = format.writeChunk(chunk);
        int number = chunk.getSnapshotChunkIndex();
        IncompleteSnapshot snapshot = incomplete.get(index);
        // MicroRaft does not delete what it has received of a snapshot before it takes its own at the same index.
        // The members are not compared, because each sender may list them in its own order and with its own URLs.
        if (snapshot == null
                || snapshot.term != chunk.getTerm()
                || snapshot.chunkCount != chunk.getSnapshotChunkCount()) {
            snapshot = begin(index, chunk.getTerm(), chunk.getSnapshotChunkCount(), chunk.getGroupMembersView());
        } else if (snapshot.chunks.get(number)) {
            delete(Keys.ofChunk(group, index, number));
        }
        put(Keys.of(group, Keys.CHUNK, index, number), content);
        snapshot.chunks.set(number);
    }

    private IncompleteSnapshot begin(long index, int term, int chunkCount, RaftGroupMembersView members)
            throws IOException {
        deleteSnapshotChunks(index, 0);
        IncompleteSnapshot snapshot = new IncompleteSnapshot(
                format.writeSnapshot(index, term, chunkCount, members), term, chunkCount, new BitSet());
        incomplete.put(index, snapshot);
        return snapshot;
    }

    @Override
    public void persistIfEmpty(SnapshotEntry snapshot) throws IOException {
        long index = snapshot.getIndex();
        if (snapshot.getSnapshotChunkCount() == 0 && index > snapshotIndex) {
            begin(index, snapshot.getTerm(), 0, snapshot.getGroupMembersView());
            completeSnapshots();
            truncateLogEntriesUntil(index);
        }
        flush();
        if (snapshotIndex < index) {
            IncompleteSnapshot stored = incomplete.get(index);
            throw new IOException("cannot acknowledge snapshot " + index + ": the store has only "
                    + (stored == null ? 0 : stored.chunks.cardinality()) + " of its "
                    + snapshot.getSnapshotChunkCount() + " chunks");
        }
    }

    /** Marks the snapshots that have all their chunks as complete, and deletes the older ones. */
    private void completeSnapshots() throws IOException {
        for (long index : List.copyOf(incomplete.keySet())) {
            IncompleteSnapshot snapshot = incomplete.get(index);
            if (snapshot != null && snapshot.chunks.cardinality() == snapshot.chunkCount) {
                // One batch, so that no crash leaves the old snapshot behind.
                last = writer.put(
                        group,
                        Keys.withPiece(Keys.of(group, Keys.SNAPSHOT), Keys.LAST_PIECE),
                        snapshot.description.toByteArray(),
                        Keys.ofIndexes(group, Keys.CHUNK, snapshotIndex, index - 1));
                incomplete.headMap(index, true).clear();
                snapshotIndex = index;
            }
        }
    }

    @Override
    public void deleteSnapshotChunks(long index, int chunkCount) throws IOException {
        if (incomplete.remove(index) != null) {
            delete(Keys.ofIndexes(group, Keys.CHUNK, index, index));
        }
    }

    @Override
    public void truncateLogEntriesFrom(long index) throws IOException {
        delete(entries(index, Long.MAX_VALUE));
    }

    /** Ignores the index. MicroRaft keeps some entries before its snapshot for slow followers, but never restores them. */
    @Override
    public void truncateLogEntriesUntil(long index) throws IOException {
        if (snapshotIndex > truncatedIndex) {
            delete(entries(truncatedIndex + 1, snapshotIndex));
            truncatedIndex = snapshotIndex;
        }
    }

    private Keys.Range entries(long first, long last) {
        return Keys.ofIndexes(group, Keys.ENTRY, first, last);
    }

    private void put(byte[] key, ByteString value) throws IOException {
        checkOpen();
        int remaining = (value.size() - 1) / Keys.PIECE_BYTES;
        for (int start = 0; remaining >= 0; start += Keys.PIECE_BYTES, remaining--) {
            ByteString piece =
                    remaining == 0 ? value.substring(start) : value.substring(start, start + Keys.PIECE_BYTES);
            last = writer.put(group, Keys.withPiece(key, Keys.LAST_PIECE - remaining), piece.toByteArray(), null);
        }
    }

    private void delete(Keys.Range range) throws IOException {
        checkOpen();
        last = writer.deleteLater(range);
    }

    private void checkOpen() throws IOException {
        if (isClosed) {
            throw new IOException("cannot write the store: the replica has terminated");
        }
    }

    @Override
    public void flush() throws IOException {
        completeSnapshots();
        if (last != null) {
            writer.sync(last);
        }
    }

    @Override
    public CompletableFuture<Void> flushAsync() throws IOException {
        completeSnapshots();
        return last == null ? CompletableFuture.completedFuture(null) : writer.syncAsync(last);
    }

    @Override
    public boolean isDurable() {
        return last == null || last.isSynced();
    }

    @Override
    public boolean isContended() {
        return writer.isContended();
    }

    @Override
    public CompletableFuture<IOException> failure() {
        return failure;
    }

    @Override
    public void close() {
        if (!isClosed && !incomplete.isEmpty()) {
            incomplete.clear();
            writer.deleteLater(Keys.ofIndexes(group, Keys.CHUNK, snapshotIndex + 1, Long.MAX_VALUE));
        }
        isClosed = true;
        onClosed.accept(this);
    }
}
