package dev.rafthttp.microraft.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.microraft.internal.SharedStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Starts with 50 entries in a table, and 50 in the write-ahead log. */
class DamageTest {
    private static final String WAL = "\\d+\\.log";
    private static final String TABLE = "\\d+\\.sst";
    private static final String LOST = "it has lost synced writes";
    private static final String DAMAGED = "it is damaged";
    private static final byte[] GARBAGE = "torn write".repeat(5000).getBytes(UTF_8);

    @TempDir
    Path directory;

    interface Change {
        void apply(Path directory) throws IOException;
    }

    @BeforeEach
    void write() throws IOException {
        for (long first : List.of(1, 51)) {
            try (MemberStore store = Models.open(directory)) {
                SharedStore.Log log = Models.create(store, 7);
                for (long index = first; index < first + 50; index++) {
                    log.persistLogEntries(List.of(Models.entry(index, 1, "x".repeat(200))));
                    log.flush();
                }
            }
        }
    }

    static Stream<Arguments> damage() {
        return Stream.of(
                of("a bit of the log", LOST, path -> flipBit(Directories.last(path, WAL))),
                of("the end of the log zeroed", LOST, path -> {
                    Path wal = Directories.last(path, WAL);
                    Directories.overwrite(wal, Files.size(wal) - 4096, new byte[4096]);
                }),
                of("the log's last byte cut", LOST, path -> cutEnd(Directories.last(path, WAL), 1)),
                of("the log emptied", LOST, path -> Directories.cut(Directories.last(path, WAL), 0)),
                of("the log deleted", LOST, path -> Files.delete(Directories.last(path, WAL))),
                of("a bit of a table", DAMAGED, path -> flipBit(Directories.last(path, TABLE))),
                of("a table cut", DAMAGED, path -> cutEnd(Directories.last(path, TABLE), 100)),
                of("a table deleted", DAMAGED, path -> Files.delete(Directories.last(path, TABLE))),
                of("a bit of the manifest", DAMAGED, path -> flipBit(Directories.last(path, "MANIFEST.*"))),
                of("the manifest's last record zeroed after its sync", LOST, path -> {
                    Path manifest = Directories.last(path, "MANIFEST.*");
                    Directories.overwrite(manifest, Files.size(manifest) - 30, new byte[30]);
                }),
                of("the manifest deleted", DAMAGED, path -> Files.delete(Directories.last(path, "MANIFEST.*"))),
                of("the manifest's last record cut, and no note", LOST, path -> {
                    cutEnd(Directories.last(path, "MANIFEST.*"), 30);
                    Files.delete(path.resolve("synced"));
                }),
                of("CURRENT deleted", DAMAGED, path -> Files.delete(path.resolve("db/CURRENT"))),
                of("OWNER deleted", DAMAGED, path -> Files.delete(path.resolve("db/OWNER"))),
                of("OWNER emptied", DAMAGED, path -> Directories.cut(path.resolve("db/OWNER"), 0)),
                of("the database deleted", DAMAGED, path -> Files.move(path.resolve("db"), path.resolve(".gone"))),
                of(
                        "a newer format",
                        "it has format version 2, but this build supports only version 1",
                        path -> Files.writeString(path.resolve("db/OWNER"), "rafthttp store, format 2, new\n")));
    }

    @ParameterizedTest
    @MethodSource("damage")
    void shouldRefuseAndChangeNothingWhenDirectoryIsDamaged(Change damage, String cause) throws IOException {
        damage.apply(directory);

        assertRefused(Models.CLUSTER, Models.MEMBER, cause);
    }

    static Stream<Arguments> crashes() {
        return Stream.of(
                of("the note deleted", "", path -> Files.delete(path.resolve("synced"))),
                of("the note emptied", "", path -> Directories.cut(path.resolve("synced"), 0)),
                of("the note torn", "", path -> Directories.overwrite(path.resolve("synced"), 0, new byte[] {1})),
                of("garbage after the log", "", path -> append(Directories.last(path, WAL), GARBAGE)),
                of("garbage after the manifest", "", path -> append(Directories.last(path, "MANIFEST.*"), GARBAGE)),
                of("a record of the manifest half zeroed", "", path -> {
                    Path manifest = Directories.last(path, "MANIFEST.*");
                    append(manifest, Arrays.copyOf(Arrays.copyOf(Files.readAllBytes(manifest), 12), 512));
                }),
                of("the files of an interrupted start torn", "", path -> {
                    for (String name : List.of(
                            "000097.sst", "000098.log", "MANIFEST-000099", "000099.dbtmp", "OPTIONS-000100.dbtmp")) {
                        Files.write(path.resolve("db").resolve(name), GARBAGE);
                    }
                }),
                of("the options torn", "", path -> Files.write(Directories.last(path, "OPTIONS.*"), GARBAGE)),
                of("IDENTITY emptied", "", path -> Directories.cut(path.resolve("db/IDENTITY"), 0)));
    }

    @ParameterizedTest
    @MethodSource("crashes")
    void shouldOpenWholeWhenOnlyUnsyncedDataIsDamaged(Change crash) throws IOException {
        crash.apply(directory);

        for (int start = 0; start < 2; start++) {
            try (MemberStore store = Models.open(directory)) {
                assertThat(Models.restore(store, 7).getLogEntries()).hasSize(100);
            }
        }
    }

    /** A separate thread, because RocksDB would otherwise hang the build. */
    @ParameterizedTest
    @ValueSource(ints = {5, 8, 9, 11, 131})
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void shouldOpenWholeWhenTornRecordHasForeignType(int type) throws IOException {
        byte[] record = Arrays.copyOf(new byte[] {1, 2, 3, 4, 20, 0, (byte) type}, 512);

        shouldOpenWholeWhenOnlyUnsyncedDataIsDamaged(path -> append(Directories.last(path, WAL), record));
    }

    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void shouldRefuseWhenSyncedRecordHasForeignType() throws IOException {
        Path log = Directories.last(directory, WAL);
        int firstLength = ByteBuffer.wrap(Files.readAllBytes(log))
                .order(ByteOrder.LITTLE_ENDIAN)
                .getChar(4);
        Directories.overwrite(log, 7 + firstLength + 6, new byte[] {5});

        assertRefused(Models.CLUSTER, Models.MEMBER, LOST);
    }

    @Test
    void shouldRefuseWhenStoreBelongsToAnotherMemberOrCluster() throws IOException {
        String owner = "it belongs to member 1 of cluster cafe, not to ";

        assertRefused(Models.CLUSTER, new MemberId(2), owner + "member 2 of cluster cafe");
        assertRefused(new ClusterId(0xbeef), Models.MEMBER, owner + "member 1 of cluster beef");
    }

    private void assertRefused(ClusterId cluster, MemberId member, String cause) throws IOException {
        Map<Path, Integer> before = Directories.hashes(directory);

        // The second attempt shows that the first has released the lock.
        for (int attempt = 0; attempt < 2; attempt++) {
            assertThatThrownBy(
                            () -> MemberStore.open(directory, cluster, member).close())
                    .isInstanceOf(IOException.class)
                    .hasMessageStartingWith("cannot open the store in " + directory + ": " + cause);
        }

        assertThat(Directories.hashes(directory)).isEqualTo(before);
    }

    private static Arguments of(String name, String cause, Change change) {
        return Arguments.of(Named.of(name, change), cause);
    }

    private static void flipBit(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[bytes.length / 2] ^= 1;
        Files.write(file, bytes);
    }

    private static void append(Path file, byte[] bytes) throws IOException {
        Directories.overwrite(file, Files.size(file), bytes);
    }

    private static void cutEnd(Path file, int bytes) throws IOException {
        Directories.cut(file, Files.size(file) - bytes);
    }
}
