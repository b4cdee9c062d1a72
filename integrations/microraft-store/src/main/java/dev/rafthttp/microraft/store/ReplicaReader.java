package dev.rafthttp.microraft.store;

import dev.rafthttp.microraft.MemberEndpoint;
import dev.rafthttp.microraft.store.DatabaseReader.Visitor;
import dev.rafthttp.microraft.store.ReplicaFormat.SnapshotHeader;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.persistence.RaftTermPersistentState;
import io.microraft.persistence.RestoredRaftState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/** Reads what a {@link ReplicaLog} has written, which may end after any of its writes. */
final class ReplicaReader {
    private final DatabaseReader database;
    private final long group;
    private final ReplicaFormat format;

    ReplicaReader(DatabaseReader database, long group, ReplicaFormat format) {
        this.database = database;
        this.group = group;
        this.format = format;
    }

    static boolean exists(DatabaseReader database, long group) throws RocksDBException {
        return database.get(Keys.of(group, Keys.INITIAL_MEMBERS)) != null;
    }

    /** Returns the range of the chunks that are newer than the complete snapshot, if there are any. */
    static Optional<Keys.Range> incompleteSnapshots(DatabaseReader database, long group) throws RocksDBException {
        long complete = ReplicaFormat.snapshotIndex(database.get(Keys.of(group, Keys.SNAPSHOT)));
        Keys.Range newer = Keys.ofIndexes(group, Keys.CHUNK, complete + 1, Long.MAX_VALUE);
        return database.isEmpty(newer) ? Optional.empty() : Optional.of(newer);
    }

    /** Returns the replica's state, with the entries after its snapshot. */
    RestoredRaftState read() throws IOException, RocksDBException {
        SnapshotHeader snapshot = readSnapshotHeader();
        List<SnapshotChunk> chunks = new ArrayList<>();
        if (snapshot != null) {
            scanChunks(snapshot, (number, content) -> chunks.add(snapshot.chunk(number, content)));
        }
        List<LogEntry> entries = new ArrayList<>();
        scanEntries(snapshot, (index, entry) -> entries.add(entry));
        return new RestoredRaftState(
                format.readEndpoint(require(Keys.ENDPOINT)),
                format.readMembers(require(Keys.INITIAL_MEMBERS), 0),
                readTerm(),
                snapshot == null ? null : snapshot.entry(chunks),
                entries);
    }

    RaftTermPersistentState readTerm() throws IOException, RocksDBException {
        return format.readTerm(database.get(Keys.of(group, Keys.TERM)));
    }

    long replicaId() throws IOException, RocksDBException {
        return MemberEndpoint.idOf(format.readEndpoint(require(Keys.ENDPOINT)).getLocalEndpoint());
    }

    private byte[] require(byte kind) throws IOException, RocksDBException {
        byte[] value = database.get(Keys.of(group, kind));
        if (value == null) {
            throw new IOException("it is damaged: the replica's endpoints are missing");
        }
        return value;
    }

    @Nullable SnapshotHeader readSnapshotHeader() throws IOException, RocksDBException {
        byte[] snapshot = database.get(Keys.of(group, Keys.SNAPSHOT));
        return snapshot == null ? null : format.readSnapshot(snapshot);
    }

    /** Visits the content of each chunk, with its number. */
    void scanChunks(SnapshotHeader snapshot, Visitor<Object> visitor) throws IOException, RocksDBException {
        long index = snapshot.index();
        AtomicLong count = new AtomicLong();
        database.scan(
                Keys.ofIndexes(group, Keys.CHUNK, index, index),
                (any, value) -> visitor.visit(count.getAndIncrement(), format.readChunk(value)));
        if (count.get() != snapshot.chunkCount()) {
            throw new IOException("it is damaged: snapshot " + index + " has " + count + " of its "
                    + snapshot.chunkCount() + " chunks");
        }
    }

    /** Visits the entries after the snapshot. */
    void scanEntries(@Nullable SnapshotHeader snapshot, Visitor<LogEntry> visitor)
            throws IOException, RocksDBException {
        if (snapshot != null && conflictsWithLog(snapshot)) {
            return;
        }
        AtomicLong last = new AtomicLong(snapshot == null ? 0 : snapshot.index());
        database.scan(Keys.ofIndexes(group, Keys.ENTRY, last.get() + 1, Long.MAX_VALUE), (index, value) -> {
            if (index != last.incrementAndGet()) {
                throw new IOException("it is damaged: entry " + last + " is missing");
            }
            visitor.visit(index, format.readEntry(value));
        });
    }

    /** MicroRaft stores a leader's snapshot before it discards the entries that conflict with it. */
    private boolean conflictsWithLog(SnapshotHeader snapshot) throws IOException, RocksDBException {
        List<LogEntry> covered = new ArrayList<>();
        database.scan(
                Keys.ofIndexes(group, Keys.ENTRY, snapshot.index(), snapshot.index()),
                (index, value) -> covered.add(format.readEntry(value)));
        return covered.stream().anyMatch(entry -> entry.getTerm() != snapshot.term());
    }
}
