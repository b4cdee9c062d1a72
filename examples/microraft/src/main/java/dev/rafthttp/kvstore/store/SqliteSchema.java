package dev.rafthttp.kvstore.store;

import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.sqlite.Function;

/**
 * Creates, migrates and verifies the tables of a {@link SqliteFile}.
 *
 * <p>SQLite does not checksum its pages, so a flipped bit would be served and replicated. Each row therefore ends with
 * a checksum of all its other columns, including its key.
 */
final class SqliteSchema {
    /** The format version, which is stored as SQLite's {@code user_version}. */
    private static final int VERSION = 2;

    /** The {@code user_version} of a new database, and of format version 1, which has no checksums. */
    private static final int UNVERSIONED = 0;

    private static final List<Table> TABLES = List.of(
            new Table("state", "name, value", "name TEXT PRIMARY KEY, value BLOB NOT NULL"),
            new Table("entry", "log_index, value", "log_index INTEGER PRIMARY KEY, value BLOB NOT NULL"),
            new Table(
                    "chunk",
                    "snapshot_index, chunk_index, chunk_count, value",
                    "snapshot_index INTEGER, chunk_index INTEGER, chunk_count INTEGER NOT NULL, value BLOB NOT NULL,"
                            + " PRIMARY KEY (snapshot_index, chunk_index)"));

    /** A table without its checksum column. */
    private record Table(String name, String columns, String definition) {}

    private SqliteSchema() {}

    /**
     * Defines the SQL function {@code crc}, and brings the database to the current version. The caller commits, so a
     * crash leaves either the old version or the new one.
     *
     * @throws SQLException if the database is damaged, or has a newer version
     */
    static void prepare(Connection connection) throws SQLException {
        Function.create(connection, "crc", new Crc());
        try (Statement statement = connection.createStatement()) {
            int version = Integer.parseInt(query(statement, "PRAGMA user_version"));
            if (version != UNVERSIONED && version != VERSION) {
                throw new SQLException(
                        "it has format version " + version + ", but this build supports versions up to " + VERSION);
            }
            // A checksum cannot reveal a row that a damaged page or index hides.
            String structure = query(statement, "PRAGMA integrity_check(1)");
            if (!structure.equals("ok")) {
                throw new SQLException("it is damaged: " + structure);
            }
            if (version == UNVERSIONED) {
                migrate(statement);
            }
            for (Table table : TABLES) {
                verify(statement, table);
            }
        }
    }

    private static void migrate(Statement statement) throws SQLException {
        for (Table table : TABLES) {
            statement.execute("CREATE TABLE IF NOT EXISTS " + table.name + " (" + table.definition + ")");
            statement.execute("ALTER TABLE " + table.name + " ADD COLUMN checksum INTEGER");
            statement.execute("UPDATE " + table.name + " SET checksum = crc(" + table.columns + ")");
        }
        statement.execute("PRAGMA user_version = " + VERSION);
    }

    private static void verify(Statement statement, Table table) throws SQLException {
        String select = "SELECT rowid FROM " + table.name + " WHERE checksum IS NOT crc(" + table.columns + ")";
        try (ResultSet rows = statement.executeQuery(select)) {
            if (rows.next()) {
                throw new SQLException(
                        "it is damaged: wrong checksum in row " + rows.getLong(1) + " of table " + table.name);
            }
        }
    }

    private static String query(Statement statement, String sql) throws SQLException {
        try (ResultSet rows = statement.executeQuery(sql)) {
            rows.next();
            return rows.getString(1);
        }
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
