package dev.rafthttp.kvstore.store;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.kvstore.command.FatalException;
import dev.rafthttp.microraft.OperationCodec;
import io.microraft.model.RaftModelFactory;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.persistence.RaftEndpointPersistentState;
import io.microraft.model.persistence.RaftTermPersistentState;
import io.microraft.persistence.RestoredRaftState;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Storage backed by an SQLite database in a dedicated directory. The writes between two flushes form one transaction.
 *
 * <p>After a write fails, all later writes fail too, and the member must stop because its data is incomplete.
 */
public final class SqliteDisk implements MemberDisk, AutoCloseable {
    private final SqliteFile file;
    private final DiskFormat format;
    private final RaftModelFactory models;
    private final Consumer<FatalException> failed;
    private boolean isBroken;

    private SqliteDisk(SqliteFile file, DiskFormat format, RaftModelFactory models, Consumer<FatalException> failed) {
        this.file = file;
        this.format = format;
        this.models = models;
        this.failed = failed;
    }

    /**
     * Opens or creates a member's database.
     *
     * @param directory the data directory, created if it does not exist
     * @param operations serializes the payloads of log entries and snapshot chunks
     * @param failed called on the writing thread after the first write failure
     * @throws FatalException if the directory is not writable, is in use, is damaged, has a newer format, or belongs
     *     to another member
     */
    public static SqliteDisk open(
            Path directory,
            ClusterId cluster,
            MemberId member,
            RaftModelFactory models,
            OperationCodec operations,
            Consumer<FatalException> failed) {
        SqliteFile file = SqliteFile.open(directory);
        try {
            file.claim(cluster, member);
            return new SqliteDisk(file, new DiskFormat(cluster, models, operations), models, failed);
        } catch (FatalException e) {
            file.close();
            throw e;
        }
    }

    @Override
    public Optional<RestoredRaftState> restore() throws IOException {
        try {
            file.rollback();
            Optional<byte[]> endpoint = file.state(SqliteFile.ENDPOINT);
            Optional<byte[]> members = file.state(SqliteFile.MEMBERS);
            Optional<byte[]> term = file.state(SqliteFile.TERM);
            if (endpoint.isEmpty() || members.isEmpty() || term.isEmpty()) {
                return Optional.empty();
            }
            List<SnapshotChunk> chunks = file.newestSnapshot(format::chunk);
            return Optional.of(new RestoredRaftState(
                    format.endpoint(endpoint.get()),
                    format.members(members.get()),
                    format.term(term.get()),
                    chunks.isEmpty() ? null : MemberDisk.snapshot(models, chunks),
                    file.entries(format::entry)));
        } catch (SQLException | IOException | IllegalArgumentException e) {
            throw new IOException("cannot read " + file, e);
        }
    }

    @Override
    public void persistAndFlushLocalEndpoint(RaftEndpointPersistentState state) throws IOException {
        write(() -> file.putState(SqliteFile.ENDPOINT, format.write(state)));
        flush();
    }

    @Override
    public void persistAndFlushInitialGroupMembers(RaftGroupMembersView members) throws IOException {
        write(() -> file.putState(SqliteFile.MEMBERS, format.write(members)));
        flush();
    }

    @Override
    public void persistAndFlushTerm(RaftTermPersistentState state) throws IOException {
        write(() -> file.putState(SqliteFile.TERM, format.write(state)));
        flush();
    }

    @Override
    public void persistLogEntries(List<LogEntry> entries) throws IOException {
        write(() -> {
            for (LogEntry entry : entries) {
                file.putEntry(entry.getIndex(), format.write(entry));
            }
        });
    }

    @Override
    public void persistSnapshotChunk(SnapshotChunk chunk) throws IOException {
        write(() -> file.putChunk(
                chunk.getIndex(), chunk.getSnapshotChunkIndex(), chunk.getSnapshotChunkCount(), format.write(chunk)));
    }

    @Override
    public void truncateLogEntriesFrom(long indexInclusive) throws IOException {
        write(() -> file.deleteEntries(indexInclusive, Long.MAX_VALUE));
    }

    @Override
    public void truncateLogEntriesUntil(long indexInclusive) throws IOException {
        write(() -> {
            file.deleteEntries(0, indexInclusive);
            file.deleteSnapshotsBeforeNewest();
        });
    }

    @Override
    public void deleteSnapshotChunks(long index, int chunkCount) throws IOException {
        write(() -> file.deleteSnapshot(index));
    }

    @Override
    public void flush() throws IOException {
        write(file::commit);
    }

    /** Closes the database. Unflushed writes are lost, as in a crash. */
    @Override
    public void close() {
        file.close();
    }

    @FunctionalInterface
    private interface Write {
        void run() throws SQLException;
    }

    private void write(Write write) throws IOException {
        if (isBroken) {
            throw new IOException("cannot write " + file + ": an earlier write failed");
        }
        try {
            write.run();
        } catch (SQLException failure) {
            isBroken = true;
            failed.accept(new FatalException("cannot write " + file + ": " + failure.getMessage(), failure));
            throw new IOException("cannot write " + file, failure);
        }
    }
}
