package dev.rafthttp.kvstore.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.kvstore.command.FatalException;
import dev.rafthttp.microraft.OperationCodec;
import io.microraft.model.log.LogEntry;
import io.microraft.persistence.RestoredRaftState;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SqliteDiskTest extends MemberDiskTest {
    private static final ClusterId CLUSTER = new ClusterId(0xabc);
    private static final MemberId ONE = new MemberId(1);

    @TempDir
    private Path directory;

    private final List<SqliteDisk> disks = new ArrayList<>();
    private final List<FatalException> failures = new ArrayList<>();

    @Override
    MemberDisk newDisk() {
        return open(data());
    }

    @AfterEach
    void close() {
        disks.forEach(SqliteDisk::close);
    }

    @Test
    void shouldRestoreFlushedStateWhenReopened() throws IOException {
        SqliteDisk before = written();
        before.close();

        assertRestored(open(data()));
    }

    @Test
    void shouldRestoreFlushedStateAfterCrash() throws IOException {
        written();

        assertRestored(open(crash()));
    }

    @Test
    void shouldRestoreFlushedStateWhenJournalIsDamaged() throws IOException {
        written();
        Path left = crash();
        try (DirectoryStream<Path> journals = Files.newDirectoryStream(left, "raft.db-*")) {
            for (Path journal : journals) {
                byte[] content = Files.readAllBytes(journal);
                content[content.length / 2] ^= 1;
                Files.write(journal, content);
            }
        }

        assertRestored(open(left));
    }

    /** Simulates a crash by copying the database files while the database is still open. */
    private Path crash() throws IOException {
        Path copy = Files.createDirectory(directory.resolve("left"));
        try (Stream<Path> files = Files.list(data())) {
            for (Path file : files.toList()) {
                Files.copy(file, copy.resolve(file.getFileName()));
            }
        }
        return copy;
    }

    @Test
    void shouldFailToOpenDatabaseOfAnotherMember() {
        disks.get(0).close();

        assertThatThrownBy(() -> open(data(), CLUSTER, new MemberId(2)))
                .isInstanceOf(FatalException.class)
                .hasMessageContaining(data().toString())
                .hasMessageContaining("member 1 in cluster abc")
                .hasMessageContaining("not to member 2 in cluster abc");
        assertThatThrownBy(() -> open(data(), new ClusterId(0xdef), ONE)).hasMessageContaining("in cluster def");
        assertThat(open(data()).toString()).as("disk reopened by its owner").isNotEmpty();
    }

    @Test
    void shouldFailToOpenLockedDatabase() {
        assertThatThrownBy(() -> open(data()))
                .isInstanceOf(FatalException.class)
                .hasMessageContaining(data().toString())
                .hasMessageContaining("database is locked");
    }

    @Test
    void shouldLockExistingDatabaseBeforeItsFirstWrite() throws IOException {
        written().close();
        SqliteDisk first = open(data());

        assertThatThrownBy(() -> open(data())).hasMessageContaining("database is locked");

        first.persistLogEntries(entries(6, 6));
        first.flush();
    }

    @Test
    void shouldReportPathWhenDirectoryCannotBeCreated() throws IOException {
        Path file = Files.createFile(directory.resolve("file"));

        assertThatThrownBy(() -> open(file.resolve("data")))
                .isInstanceOf(FatalException.class)
                .hasMessageContaining(file.resolve("data").toString());
    }

    @Test
    void shouldFailToOpenNonDatabaseFile() throws IOException {
        Path other = Files.createDirectory(directory.resolve("other"));
        Files.writeString(other.resolve("raft.db"), "not a database, and long enough to be read as one".repeat(10));

        assertThatThrownBy(() -> open(other)).isInstanceOf(FatalException.class).hasMessageContaining("not a database");
    }

    @Test
    void shouldRejectWritesAfterWriteFailure() throws IOException {
        SqliteDisk disk = written();
        disk.close();

        assertThatThrownBy(() -> disk.persistLogEntries(entries(6, 6))).isInstanceOf(IOException.class);
        assertThatThrownBy(disk::flush).isInstanceOf(IOException.class).hasMessageContaining("an earlier write failed");
        assertThat(failures)
                .singleElement()
                .satisfies(failure -> assertThat(failure).hasMessageContaining("cannot write"));
    }

    private SqliteDisk written() throws IOException {
        initialize();
        SqliteDisk disk = disks.get(0);
        disk.persistLogEntries(entries(1, 5));
        disk.persistSnapshotChunk(chunk(2, 0, 1));
        disk.flush();
        disk.persistLogEntries(entries(6, 9));
        return disk;
    }

    private static void assertRestored(SqliteDisk disk) throws IOException {
        RestoredRaftState state = disk.restore().orElseThrow();
        assertThat(state.getLogEntries()).extracting(LogEntry::getIndex).containsExactly(1L, 2L, 3L, 4L, 5L);
        assertThat(state.getSnapshotEntry())
                .isNotNull()
                .satisfies(snapshot -> assertThat(snapshot.getIndex()).isEqualTo(2));
        assertThat(state.getTermPersistentState().getTerm()).isEqualTo(1);
    }

    private Path data() {
        return directory.resolve("data");
    }

    private SqliteDisk open(Path data) {
        return open(data, CLUSTER, ONE);
    }

    private SqliteDisk open(Path data, ClusterId cluster, MemberId member) {
        SqliteDisk disk = SqliteDisk.open(data, cluster, member, models, OperationCodec.strings(), failures::add);
        disks.add(disk);
        return disk;
    }
}
