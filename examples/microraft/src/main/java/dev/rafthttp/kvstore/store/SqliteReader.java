package dev.rafthttp.kvstore.store;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.kvstore.kv.KvOperations;
import dev.rafthttp.kvstore.store.proto.DiskOwner;
import dev.rafthttp.kvstore.store.proto.StoredChunk;
import dev.rafthttp.kvstore.store.proto.StoredEndpoint;
import dev.rafthttp.kvstore.store.proto.StoredMembers;
import dev.rafthttp.kvstore.store.proto.StoredTerm;
import dev.rafthttp.microraft.MemberEndpoint;
import dev.rafthttp.microraft.RaftpbMapping;
import dev.rafthttp.raftpb.Entry;
import io.microraft.model.RaftModelFactory;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.log.SnapshotEntry;
import io.microraft.persistence.RestoredRaftState;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.sqlite.Function;
import org.sqlite.SQLiteConfig;

/**
 * Reads both formats of {@code raft.db}. Its tables contain named values, log entries and snapshot chunks. In format 2,
 * each row ends with a checksum of its other columns.
 */
final class SqliteReader {
    private static final RaftModelFactory MODELS = new DefaultRaftModelFactory();
    private static final KvOperations OPERATIONS = new KvOperations();

    /** SQLite's {@code user_version} of format 1. */
    private static final int WITHOUT_CHECKSUMS = 0;

    private static final int WITH_CHECKSUMS = 2;
    private static final Map<String, String> COLUMNS = Map.of(
            "state", "name, value",
            "entry", "log_index, value",
            "chunk", "snapshot_index, chunk_index, chunk_count, value");

    private final Connection connection;

    @FunctionalInterface
    private interface RowReader<T> {
        T read(ResultSet row) throws SQLException, IOException;
    }

    private SqliteReader(Connection connection) {
        this.connection = connection;
    }

    /**
     * Returns the stored state, or empty if the member has never left term 0.
     *
     * @throws IOException if the database is in use, is damaged, has a newer format, or belongs to another member
     */
    static Optional<RestoredRaftState> read(Path file, ClusterId cluster, MemberId member) throws IOException {
        // A running member of version 0.1 holds an exclusive lock. Its predecessor may take a moment to release it.
        SQLiteConfig config = new SQLiteConfig();
        config.setBusyTimeout(1_000);
        try (Connection connection = config.createConnection("jdbc:sqlite:" + file)) {
            SqliteReader reader = new SqliteReader(connection);
            return reader.verify() ? reader.readState(cluster, member) : Optional.empty();
        } catch (SQLException | IOException | IllegalArgumentException e) {
            throw new IOException("cannot migrate database " + file + ": " + e.getMessage(), e);
        }
    }

    /** Returns false if the database was never initialized. */
    private boolean verify() throws SQLException, IOException {
        int version = query("PRAGMA user_version", row -> row.getInt(1)).get(0);
        if (version != WITHOUT_CHECKSUMS && version != WITH_CHECKSUMS) {
            throw new IOException(
                    "it has format version " + version + ", but this build supports versions up to " + WITH_CHECKSUMS);
        }
        // A checksum cannot reveal a row that a damaged page or index hides.
        String structure =
                query("PRAGMA integrity_check(1)", row -> row.getString(1)).get(0);
        if (!structure.equals("ok")) {
            throw new IOException("it is damaged: " + structure);
        }
        // The version number has no checksum itself.
        if (version == WITHOUT_CHECKSUMS
                && query("SELECT 1 FROM sqlite_master WHERE sql LIKE '%checksum%'", row -> true)
                        .isEmpty()) {
            return !query("SELECT 1 FROM sqlite_master", row -> true).isEmpty();
        }
        Function.create(connection, "crc", new Crc());
        for (Map.Entry<String, String> table : COLUMNS.entrySet()) {
            List<Long> damaged = query(
                    "SELECT rowid FROM " + table.getKey() + " WHERE checksum IS NOT crc(" + table.getValue() + ")",
                    row -> row.getLong(1));
            if (!damaged.isEmpty()) {
                throw new IOException(
                        "it is damaged: wrong checksum in row " + damaged.get(0) + " of table " + table.getKey());
            }
        }
        return true;
    }

    private Optional<RestoredRaftState> readState(ClusterId cluster, MemberId member) throws SQLException, IOException {
        Map<String, byte[]> state =
                query("SELECT name, value FROM state", row -> Map.entry(row.getString(1), row.getBytes(2))).stream()
                        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
        if (state.containsKey("owner")) {
            DiskOwner owner = DiskOwner.parseFrom(state.get("owner"));
            if (owner.getCluster() != cluster.value() || owner.getMember() != member.value()) {
                throw new IOException("it belongs to member " + new MemberId(owner.getMember()) + " of cluster "
                        + new ClusterId(owner.getCluster()) + ", not to member " + member + " of cluster " + cluster);
            }
        }
        if (!state.keySet().containsAll(List.of("endpoint", "members", "term"))) {
            return Optional.empty();
        }
        StoredEndpoint local = StoredEndpoint.parseFrom(state.get("endpoint"));
        StoredTerm term = StoredTerm.parseFrom(state.get("term"));
        RaftpbMapping mapping = new RaftpbMapping(cluster, MODELS, OPERATIONS);
        List<LogEntry> entries = query(
                "SELECT value FROM entry ORDER BY log_index", row -> mapping.read(Entry.parseFrom(row.getBytes(1))));
        return Optional.of(new RestoredRaftState(
                MODELS.createRaftEndpointPersistentStateBuilder()
                        .setLocalEndpoint(MemberEndpoint.of(local.getMember()))
                        .setVoting(local.getVoting())
                        .build(),
                members(StoredMembers.parseFrom(state.get("members"))),
                MODELS.createRaftTermPersistentStateBuilder()
                        .setTerm(term.getTerm())
                        .setVotedFor(term.hasVotedFor() ? MemberEndpoint.of(term.getVotedFor()) : null)
                        .build(),
                readNewestCompleteSnapshot(),
                entries));
    }

    private @Nullable SnapshotEntry readNewestCompleteSnapshot() throws SQLException, IOException {
        String select = """
                SELECT snapshot_index, chunk_index, value FROM chunk WHERE snapshot_index =
                  (SELECT max(snapshot_index) FROM
                    (SELECT snapshot_index FROM chunk GROUP BY snapshot_index HAVING count(*) = max(chunk_count)))
                ORDER BY chunk_index
                """;
        List<SnapshotChunk> chunks = query(select, row -> {
            StoredChunk stored = StoredChunk.parseFrom(row.getBytes(3));
            return MODELS.createSnapshotChunkBuilder()
                    .setIndex(row.getLong(1))
                    .setTerm(stored.getTerm())
                    .setOperation(OPERATIONS.readChunk(stored.getContent()))
                    .setSnapshotChunkIndex(row.getInt(2))
                    .setSnapshotChunkCount(stored.getChunkCount())
                    .setGroupMembersView(members(stored.getMembers()))
                    .build();
        });
        if (chunks.isEmpty()) {
            return null;
        }
        return MODELS.createSnapshotEntryBuilder()
                .setIndex(chunks.get(0).getIndex())
                .setTerm(chunks.get(0).getTerm())
                .setSnapshotChunks(chunks)
                .setGroupMembersView(chunks.get(0).getGroupMembersView())
                .build();
    }

    private static RaftGroupMembersView members(StoredMembers stored) {
        return MODELS.createRaftGroupMembersViewBuilder()
                .setLogIndex(stored.getLogIndex())
                .setMembers(MemberEndpoint.of(stored.getMembersList()))
                .setVotingMembers(MemberEndpoint.of(stored.getVotingMembersList()))
                .build();
    }

    private <T> List<T> query(String sql, RowReader<T> reader) throws SQLException, IOException {
        List<T> results = new ArrayList<>();
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            while (rows.next()) {
                results.add(reader.read(rows));
            }
        }
        return results;
    }

    /** Computes the CRC-32C of the type, the length and the bytes of each argument. A number's bytes are its digits. */
    private static final class Crc extends Function {
        @Override
        protected void xFunc() throws SQLException {
            CRC32C crc = new CRC32C();
            for (int i = 0; i < args(); i++) {
                crc.update(value_type(i));
                byte[] bytes = Objects.requireNonNullElse(value_blob(i), new byte[0]);
                crc.update(
                        ByteBuffer.allocate(Integer.BYTES).putInt(bytes.length).flip());
                crc.update(bytes);
            }
            result(crc.getValue());
        }
    }
}
