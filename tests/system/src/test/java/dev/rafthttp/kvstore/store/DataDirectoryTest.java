package dev.rafthttp.kvstore.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.kvstore.kv.KvNode;
import dev.rafthttp.kvstore.kv.RaftGroup;
import dev.rafthttp.kvstore.store.proto.DiskOwner;
import dev.rafthttp.microraft.MemberEndpoint;
import dev.rafthttp.microraft.store.MemberStore;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Samples;
import dev.rafthttp.testkit.Timeouts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DataDirectoryTest {
    private static final String FORMAT_1 = "9380d353b";
    private static final String FORMAT_2 = "6de32eafd";

    private final Path data;
    private ClusterId cluster = new ClusterId(1);
    private MemberId member = new MemberId(1);

    DataDirectoryTest(@TempDir Path directory) {
        data = directory.resolve("data");
    }

    /** Repeats the migration from each state in which a kill can leave the directory. */
    @ParameterizedTest
    @ValueSource(strings = {FORMAT_1, FORMAT_2})
    void shouldKeepAllKeysWhenMigrationIsInterrupted(String commit) throws Exception {
        copySample(commit);
        open().close();

        // After the marker was written.
        Files.move(data.resolve("store"), data.resolve("store.new"));
        open().close();

        // After the import, and while the marker was written.
        Files.move(data.resolve("store"), data.resolve("store.new"));
        restoreDatabase(commit);
        Files.writeString(data.resolve("raft.db.new"), "torn");

        open().close();

        // While the store was created.
        Files.move(data.resolve("store"), data.resolve("store.new"));
        Files.move(data.resolve("store.new/db"), data.resolve("store.new/db.new"));
        restoreDatabase(commit);

        assertThat(keys()).isEqualTo(Samples.keys());
        assertThat(data.toFile().list()).containsExactlyInAnyOrder("lock", "raft.db", "store");
    }

    @Test
    void shouldPreferDatabaseWhenOlderBuildHasRunSinceUnusedStoreWasCreated() throws Exception {
        copySample(FORMAT_2);
        MemberStore.create(data.resolve("store.unused"), cluster, member).close();

        assertThat(keys()).isEqualTo(Samples.keys());
        assertThat(data.resolve("store.unused")).doesNotExist();
    }

    @Test
    void shouldStayUnusedWhenFirstStartIsInterrupted() throws IOException {
        // While the store was created.
        MemberStore.create(data.resolve("store.new"), cluster, member).close();
        try (DataDirectory directory = new DataDirectory(data, cluster, member)) {
            assertThat(directory.hasStore()).isFalse();
        }

        // After the marker was written.
        open().close();
        Files.move(data.resolve("store"), data.resolve("store.unused"));
        try (DataDirectory directory = new DataDirectory(data, cluster, member)) {
            assertThat(directory.isUsed()).isFalse();
            directory.openStore().close();
            assertThat(directory.isUsed()).isTrue();
        }
    }

    @Test
    void shouldKeepOlderBuildFromStartingWhenDirectoryIsNew() throws IOException {
        open().close();

        assertThatThrownBy(() -> execute("CREATE TABLE state (name)")).hasMessageContaining("not a database");
    }

    @Test
    void shouldRefuseWhenStoreIsMissingOrDatabaseHasReturned() throws Exception {
        copySample(FORMAT_2);
        open().close();

        Files.move(data.resolve("store"), data.resolve("elsewhere"));
        assertThatThrownBy(this::open).hasMessageContainingAll("store is missing", "a new cluster");

        Files.move(data.resolve("elsewhere"), data.resolve("store"));
        restoreDatabase(FORMAT_2);
        assertThatThrownBy(this::open).hasMessageContaining("contains both");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        UPDATE chunk SET value = x'00'                    | wrong checksum in row
        UPDATE entry SET log_index = log_index + 1000000  | wrong checksum in row
        UPDATE state SET name = 'x' WHERE name = 'term'   | wrong checksum in row
        DROP TABLE entry                                  | no such table
        PRAGMA user_version = 3                           | it has format version 3, but
        """)
    void shouldRefuseAndChangeNothingWhenDatabaseIsDamagedOrNewer(String change, String cause) throws Exception {
        copySample(FORMAT_2);
        execute(change);

        assertRefused(cause);
    }

    @Test
    void shouldRefuseWhenDatabaseBelongsToAnotherMember() throws Exception {
        copySample(FORMAT_1);
        member = new MemberId(0x99);

        assertRefused("not to member 99");
    }

    @Test
    void shouldRefuseWhenOlderBuildIsRunning() throws Exception {
        copySample(FORMAT_2);

        try (Connection running = connect();
                Statement statement = running.createStatement()) {
            statement.execute("BEGIN EXCLUSIVE");

            assertThatThrownBy(this::open).hasMessageContaining("locked");
        }
    }

    private void assertRefused(String cause) throws IOException {
        byte[] before = Files.readAllBytes(data.resolve("raft.db"));

        assertThatThrownBy(this::open)
                .hasMessageContainingAll(data.resolve("raft.db").toString(), cause);

        assertThat(data.resolve("raft.db")).hasBinaryContent(before);
        assertThat(data).isDirectoryNotContaining("glob:**store*");
    }

    private MemberStore open() throws IOException {
        try (DataDirectory directory = new DataDirectory(data, cluster, member)) {
            if (!directory.hasStore()) {
                directory.createStore();
            }
            return directory.openStore();
        }
    }

    private Map<String, String> keys() throws IOException {
        RaftGroup group = new RaftGroup(cluster, List.of(new MemberEndpoint(member, List.of(FreeUrls.next()))));
        try (MemberStore store = open();
                KvNode node = new KvNode(group, member, store.storage(), builder -> {}, new Random(1))) {
            node.start();
            await().atMost(Timeouts.LONG).until(() -> node.replica().entries().containsKey("key-20"));
            Map<String, String> keys = new HashMap<>();
            node.replica().entries().forEach((key, value) -> keys.put(key, value.toStringUtf8()));
            return keys;
        }
    }

    private void copySample(String commit) throws IOException, SQLException {
        Samples.copy(commit + "/microraft", data);
        try (Connection connection = connect();
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("SELECT value FROM state WHERE name = 'owner'")) {
            DiskOwner owner = DiskOwner.parseFrom(row.getBytes(1));
            cluster = new ClusterId(owner.getCluster());
            member = new MemberId(owner.getMember());
        }
    }

    private void restoreDatabase(String commit) throws IOException {
        Files.copy(
                Samples.path(commit + "/microraft/raft.db"),
                data.resolve("raft.db"),
                StandardCopyOption.REPLACE_EXISTING);
    }

    private void execute(String sql) throws SQLException {
        try (Connection connection = connect();
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private Connection connect() throws SQLException {
        return DriverManager.getConnection("jdbc:sqlite:" + data.resolve("raft.db"));
    }
}
