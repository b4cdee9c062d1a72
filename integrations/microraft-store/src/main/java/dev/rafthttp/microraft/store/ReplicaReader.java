package dev.rafthttp.microraft.store;

import dev.rafthttp.microraft.MemberEndpoint;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.SnapshotEntry;
import io.microraft.persistence.RestoredRaftState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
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
        SnapshotEntry snapshot = readSnapshot();
        return new RestoredRaftState(
                format.readEndpoint(require(Keys.ENDPOINT)),
                format.readMembers(require(Keys.INITIAL_MEMBERS), 0),
                format.readTerm(database.get(Keys.of(group, Keys.TERM))),
                snapshot,
                readEntries(snapshot));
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

    private @Nullable SnapshotEntry readSnapshot() throws IOException, RocksDBException {
        byte[] snapshot = database.get(Keys.of(group, Keys.SNAPSHOT));
        if (snapshot == null) {
            return null;
        }
        long index = ReplicaFormat.snapshotIndex(snapshot);
        List<Object> chunks = new ArrayList<>();
        database.scan(
                Keys.ofIndexes(group, Keys.CHUNK, index, index), (any, value) -> chunks.add(format.readChunk(value)));
        return format.readSnapshot(snapshot, chunks);
    }

    private List<LogEntry> readEntries(@Nullable SnapshotEntry snapshot) throws IOException, RocksDBException {
        long base = snapshot == null ? 0 : snapshot.getIndex();
        List<LogEntry> entries = new ArrayList<>();
        if (snapshot != null) {
            // MicroRaft stores a leader's snapshot before it discards the entries that conflict with it.
            database.scan(
                    Keys.ofIndexes(group, Keys.ENTRY, base, base),
                    (index, value) -> entries.add(format.readEntry(value)));
            if (!entries.isEmpty() && entries.remove(0).getTerm() != snapshot.getTerm()) {
                return List.of();
            }
        }
        database.scan(Keys.ofIndexes(group, Keys.ENTRY, base + 1, Long.MAX_VALUE), (index, value) -> {
            long expected = base + entries.size() + 1;
            if (index != expected) {
                throw new IOException("it is damaged: entry " + expected + " is missing");
            }
            entries.add(format.readEntry(value));
        });
        return entries;
    }
}
