package dev.rafthttp.kvstore.store;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.kvstore.command.FatalException;
import dev.rafthttp.kvstore.store.proto.DiskOwner;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.sqlite.SQLiteConfig;

/**
 * The SQLite database behind {@link SqliteDisk}. Its three tables store named state values, log entries by index, and
 * snapshot chunks by snapshot and chunk index. Writes are durable only after {@link #commit}. Opening the file
 * {@linkplain SqliteSchema verifies} all of it, and a member reads it only at its start.
 *
 * <p>The file is locked while open, so that two processes cannot run as the same member. Not thread-safe.
 */
final class SqliteFile implements AutoCloseable {
    /** State table keys for the local endpoint, the initial members, and the term and vote. */
    static final String ENDPOINT = "endpoint";

    static final String MEMBERS = "members";
    static final String TERM = "term";

    private static final String OWNER = "owner";
    private static final String NAME = "raft.db";

    private static final Logger LOG = LoggerFactory.getLogger(SqliteFile.class);

    /** How long to wait for the database lock. A previous process that ran this member may still hold the lock. */
    private static final int BUSY_MILLIS = 1_000;

    /** Selects the index of the newest complete snapshot, or NULL if there is none. */
    private static final String NEWEST = """
            (SELECT max(snapshot_index) FROM
              (SELECT snapshot_index FROM chunk GROUP BY snapshot_index HAVING count(*) = max(chunk_count)))\
            """;

    private final Path path;
    private final Connection connection;
    private final PreparedStatement getState;
    private final PreparedStatement putState;
    private final PreparedStatement putEntry;
    private final PreparedStatement deleteEntries;
    private final PreparedStatement putChunk;
    private final PreparedStatement deleteSnapshot;
    private final PreparedStatement deleteOlderSnapshots;

    /** Deserializes a log entry. */
    @FunctionalInterface
    interface EntryReader<T> {
        T read(byte[] value) throws IOException;
    }

    /** Deserializes a snapshot chunk. */
    @FunctionalInterface
    interface ChunkReader<T> {
        T read(long snapshotIndex, int chunkIndex, byte[] value) throws IOException;
    }

    private SqliteFile(Path path, Connection connection) throws SQLException {
        this.path = path;
        this.connection = connection;
        getState = connection.prepareStatement("SELECT value FROM state WHERE name = ?");
        putState = connection.prepareStatement("INSERT OR REPLACE INTO state VALUES (?1, ?2, crc(?1, ?2))");
        putEntry = connection.prepareStatement("INSERT OR REPLACE INTO entry VALUES (?1, ?2, crc(?1, ?2))");
        deleteEntries = connection.prepareStatement("DELETE FROM entry WHERE log_index BETWEEN ? AND ?");
        putChunk = connection.prepareStatement(
                "INSERT OR REPLACE INTO chunk VALUES (?1, ?2, ?3, ?4, crc(?1, ?2, ?3, ?4))");
        deleteSnapshot = connection.prepareStatement("DELETE FROM chunk WHERE snapshot_index = ?");
        deleteOlderSnapshots = connection.prepareStatement("DELETE FROM chunk WHERE snapshot_index < " + NEWEST);
    }

    /**
     * Opens or creates the database in the given directory.
     *
     * @throws FatalException if the file is not writable, is locked by another process, is damaged or has a newer format
     */
    static SqliteFile open(Path directory) {
        Path path = directory.resolve(NAME);
        try {
            PrivateFiles.createDirectories(directory);
            PrivateFiles.createOrRestrict(path);
            PrivateFiles.createOrRestrict(directory.resolve(NAME + "-journal"));
            Connection connection = connect(path);
            try {
                return new SqliteFile(path, connection);
            } catch (SQLException failure) {
                connection.close();
                throw failure;
            }
        } catch (IOException failure) {
            throw new FatalException("cannot open database " + path + ": " + failure, failure);
        } catch (SQLException failure) {
            throw new FatalException("cannot open database " + path + ": " + failure.getMessage(), failure);
        }
    }

    private static Connection connect(Path path) throws SQLException {
        SQLiteConfig config = new SQLiteConfig();
        // The locking mode only keeps a lock. The first transaction must acquire it, even if it writes nothing.
        config.setLockingMode(SQLiteConfig.LockingMode.EXCLUSIVE);
        config.setTransactionMode(SQLiteConfig.TransactionMode.EXCLUSIVE);
        // Use a rollback journal, although WAL mode needs fewer fsyncs. SQLite treats a damaged frame as the end of its
        // write-ahead log, and silently drops all later transactions.
        config.setJournalMode(SQLiteConfig.JournalMode.PERSIST);
        config.setSynchronous(SQLiteConfig.SynchronousMode.FULL);
        config.setBusyTimeout(BUSY_MILLIS);
        Connection connection = config.createConnection("jdbc:sqlite:" + path);
        try {
            connection.setAutoCommit(false);
            SqliteSchema.prepare(connection);
            connection.commit();
            return connection;
        } catch (SQLException failure) {
            connection.close();
            throw failure;
        }
    }

    /**
     * Records the owning member in a new database, or verifies the owner of an existing one.
     *
     * @throws FatalException if the database belongs to another member
     */
    void claim(ClusterId cluster, MemberId member) {
        DiskOwner claimant = DiskOwner.newBuilder()
                .setCluster(cluster.value())
                .setMember(member.value())
                .build();
        try {
            Optional<byte[]> stored = state(OWNER);
            if (stored.isEmpty()) {
                putState(OWNER, claimant.toByteArray());
                commit();
                return;
            }
            DiskOwner owner = DiskOwner.parseFrom(stored.get());
            if (!owner.equals(claimant)) {
                throw new FatalException(path + " belongs to member " + new MemberId(owner.getMember())
                        + " in cluster " + new ClusterId(owner.getCluster()) + ", not to member " + member
                        + " in cluster " + cluster);
            }
        } catch (SQLException | InvalidProtocolBufferException failure) {
            throw new FatalException("cannot verify the owner of database " + path + ": " + failure, failure);
        }
    }

    Optional<byte[]> state(String name) throws SQLException {
        getState.setString(1, name);
        try (ResultSet rows = getState.executeQuery()) {
            return rows.next() ? Optional.of(rows.getBytes(1)) : Optional.empty();
        }
    }

    void putState(String name, byte[] value) throws SQLException {
        putState.setString(1, name);
        putState.setBytes(2, value);
        putState.executeUpdate();
    }

    /** Returns all log entries in index order. */
    <T> List<T> entries(EntryReader<T> reader) throws SQLException, IOException {
        List<T> entries = new ArrayList<>();
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT value FROM entry ORDER BY log_index")) {
            while (rows.next()) {
                entries.add(reader.read(rows.getBytes(1)));
            }
        }
        return entries;
    }

    void putEntry(long index, byte[] value) throws SQLException {
        putEntry.setLong(1, index);
        putEntry.setBytes(2, value);
        putEntry.executeUpdate();
    }

    /** Deletes the entries in the given inclusive index range. */
    void deleteEntries(long from, long to) throws SQLException {
        deleteEntries.setLong(1, from);
        deleteEntries.setLong(2, to);
        deleteEntries.executeUpdate();
    }

    /** Returns the chunks of the newest complete snapshot in order, or an empty list if there is none. */
    <T> List<T> newestSnapshot(ChunkReader<T> reader) throws SQLException, IOException {
        List<T> chunks = new ArrayList<>();
        String select = "SELECT snapshot_index, chunk_index, value FROM chunk WHERE snapshot_index = " + NEWEST
                + " ORDER BY chunk_index";
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(select)) {
            while (rows.next()) {
                chunks.add(reader.read(rows.getLong(1), rows.getInt(2), rows.getBytes(3)));
            }
        }
        return chunks;
    }

    void putChunk(long snapshotIndex, int chunkIndex, int chunkCount, byte[] value) throws SQLException {
        putChunk.setLong(1, snapshotIndex);
        putChunk.setInt(2, chunkIndex);
        putChunk.setInt(3, chunkCount);
        putChunk.setBytes(4, value);
        putChunk.executeUpdate();
    }

    void deleteSnapshot(long snapshotIndex) throws SQLException {
        deleteSnapshot.setLong(1, snapshotIndex);
        deleteSnapshot.executeUpdate();
    }

    /** Deletes all snapshots that are older than the newest complete one. */
    void deleteSnapshotsBeforeNewest() throws SQLException {
        deleteOlderSnapshots.executeUpdate();
    }

    void commit() throws SQLException {
        connection.commit();
    }

    void rollback() throws SQLException {
        connection.rollback();
    }

    /** Closes the database, rolling back uncommitted writes. */
    @Override
    public void close() {
        try (connection) {
            connection.rollback();
        } catch (SQLException failure) {
            LOG.warn("failed to close database {}", path, failure);
        }
    }

    @Override
    public String toString() {
        return path.toString();
    }
}
