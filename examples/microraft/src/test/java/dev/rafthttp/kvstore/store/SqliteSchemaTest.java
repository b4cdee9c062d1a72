package dev.rafthttp.kvstore.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.kvstore.command.FatalException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SqliteSchemaTest {
    private static final List<Object> CONTENTS = List.of("vote", List.of("balance=1000", ""), List.of("7/0/keys"));

    private Path directory;
    private Path path;

    @BeforeEach
    void write(@TempDir Path parent) throws SQLException {
        directory = parent.resolve("data");
        path = directory.resolve("raft.db");
        try (SqliteFile file = SqliteFile.open(directory)) {
            file.putState(SqliteFile.TERM, "vote".getBytes(ISO_8859_1));
            file.putEntry(8, "balance=1000".getBytes(ISO_8859_1));
            file.putEntry(9, new byte[0]);
            file.putChunk(7, 0, 1, "keys".getBytes(ISO_8859_1));
            file.commit();
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "UPDATE state SET name = 'tern'",
                "UPDATE state SET name = CAST(name AS BLOB)",
                "UPDATE state SET value = x'00'",
                "UPDATE entry SET log_index = 1 WHERE log_index = 8",
                "UPDATE entry SET value = x'00' WHERE log_index = 9",
                "UPDATE entry SET checksum = NULL",
                "UPDATE chunk SET snapshot_index = 6",
                "UPDATE chunk SET chunk_index = 1",
                "UPDATE chunk SET chunk_count = 3",
                "UPDATE chunk SET value = x'00'"
            })
    void shouldFailToOpenWhenAnyColumnHasChanged(String change) throws SQLException {
        execute(change);

        assertRejected("it is damaged: wrong checksum");
    }

    @Test
    void shouldFailToOpenWhenIndexHidesRow() throws IOException {
        byte[] bytes = Files.readAllBytes(path);
        // The index of the state table follows the table in the file.
        bytes[new String(bytes, ISO_8859_1).lastIndexOf(SqliteFile.TERM)] ^= 1;
        Files.write(path, bytes);

        assertRejected("it is damaged: row 1 missing from index");
    }

    @ParameterizedTest
    @ValueSource(strings = {"ALTER TABLE entry RENAME TO entrx", "PRAGMA user_version = 0"})
    void shouldNotRepairDamagedSchema(String change) throws SQLException {
        execute(change);

        assertRejected("SQLITE_ERROR");
    }

    @Test
    void shouldRejectNewerVersion() throws SQLException {
        execute("PRAGMA user_version = 3");

        assertRejected("format version 3, but this build supports versions up to 2");
    }

    @Test
    void shouldMigrateVersion1AfterFailedMigration() throws Exception {
        downgrade();
        execute("CREATE TRIGGER crash BEFORE UPDATE ON chunk BEGIN SELECT RAISE(FAIL, 'interrupted'); END");
        assertRejected("interrupted");
        execute("DROP TRIGGER crash");

        assertThat(contents()).isEqualTo(CONTENTS);
        assertThat(contents()).as("after the migration").isEqualTo(CONTENTS);
        execute("UPDATE entry SET value = x'00'");
        assertRejected("wrong checksum");
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows has no POSIX permissions")
    void shouldKeepNewAndExistingFilesPrivate() throws Exception {
        List<Path> files = List.of(path, directory.resolve("raft.db-journal"));
        assertThat(permissions(directory)).isEqualTo("rwx------");
        for (Path file : files) {
            assertThat(permissions(file)).isEqualTo("rw-------");
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
        }

        SqliteFile.open(directory).close();

        for (Path file : files) {
            assertThat(permissions(file)).isEqualTo("rw-------");
        }
    }

    private static String permissions(Path file) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
    }

    private void downgrade() throws SQLException {
        for (String table : List.of("state", "entry", "chunk")) {
            execute("ALTER TABLE " + table + " DROP COLUMN checksum");
        }
        execute("PRAGMA user_version = 0");
    }

    private void assertRejected(String cause) {
        assertThatThrownBy(this::contents)
                .isInstanceOf(FatalException.class)
                .hasMessageContainingAll(path.toString(), cause);
    }

    private List<Object> contents() throws SQLException, IOException {
        try (SqliteFile file = SqliteFile.open(directory)) {
            return List.of(
                    new String(file.state(SqliteFile.TERM).orElseThrow(), ISO_8859_1),
                    file.entries(value -> new String(value, ISO_8859_1)),
                    file.newestSnapshot(
                            (index, chunk, value) -> index + "/" + chunk + "/" + new String(value, ISO_8859_1)));
        }
    }

    private void execute(String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + path);
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }
}
