package dev.rafthttp.kvstore.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.testkit.Samples;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Migrates a database that the first release wrote. */
class SqliteMigrationTest {
    private static final Path SAMPLE = Samples.path("9380d353b/microraft");

    @TempDir
    private Path directory;

    @Test
    void shouldKeepEveryRowWhenMigrationCrashesBeforeItsCommit() throws Exception {
        Path running = copy(SAMPLE, "running");
        List<String> rows = rows(running);
        Path crashed;
        try (Connection connection = connect(running);
                Statement statement = connection.createStatement()) {
            // A tiny cache makes SQLite change the file before the commit, as it does for a large database.
            statement.execute("PRAGMA cache_size = 1");
            connection.setAutoCommit(false);
            SqliteSchema.prepare(connection);
            crashed = copy(running, "crashed");
        }
        assertThat(Files.mismatch(crashed.resolve("raft.db"), SAMPLE.resolve("raft.db")))
                .isNotNegative();

        SqliteFile.open(crashed).close();

        assertThat(rows(crashed)).isNotEmpty().isEqualTo(rows);
        try (Connection connection = connect(crashed);
                Statement statement = connection.createStatement()) {
            statement.execute("UPDATE chunk SET value = x'00'");
        }
        assertThatThrownBy(() -> SqliteFile.open(crashed)).hasMessageContaining("wrong checksum");
    }

    private Path copy(Path source, String name) throws IOException {
        Path target = Files.createDirectory(directory.resolve(name));
        for (String file : List.of("raft.db", "raft.db-journal")) {
            Files.copy(source.resolve(file), target.resolve(file));
        }
        return target;
    }

    private static List<String> rows(Path data) throws SQLException {
        String select = """
                SELECT name || ' ' || hex(value) FROM state
                UNION SELECT log_index || ' ' || hex(value) FROM entry
                UNION SELECT snapshot_index || ' ' || chunk_index || ' ' || chunk_count || ' ' || hex(value) FROM chunk
                """;
        List<String> rows = new ArrayList<>();
        try (Connection connection = connect(data);
                Statement statement = connection.createStatement();
                ResultSet result = statement.executeQuery(select)) {
            while (result.next()) {
                rows.add(result.getString(1));
            }
        }
        return rows;
    }

    private static Connection connect(Path data) throws SQLException {
        return DriverManager.getConnection("jdbc:sqlite:" + data.resolve("raft.db"));
    }
}
