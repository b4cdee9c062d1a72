package dev.rafthttp.examples.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rafthttp.raftpb.Entry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StorageTest {
    @TempDir
    private Path directory;

    @Test
    void shouldLoseOnlyLastSyncWhenCrashInterruptsItAtAnyByte() throws IOException {
        syncEntries(1, 1, 2, 3);
        int synced = syncEntries(1).length;
        byte[] note = Files.readAllBytes(directory.resolve("log.synced"));
        byte[] log = syncEntries(2, 2);

        for (int length = synced; length <= log.length; length++) {
            Files.write(directory.resolve("log"), Arrays.copyOf(log, length));
            Files.write(directory.resolve("log.synced"), note);
            try (Storage storage = new Storage(directory)) {
                assertThat(storage.lastIndex()).isEqualTo(length == log.length ? 2 : 3);
                assertThat(storage.lastTerm()).isEqualTo(length == log.length ? 2 : 1);
            }
        }
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows has no POSIX permissions")
    void shouldCreatePrivateDirectoryAndLog() throws IOException {
        Path data = directory.resolve("data");

        new Storage(data).close();

        assertThat(Files.getPosixFilePermissions(data)).isEqualTo(PosixFilePermissions.fromString("rwx------"));
        assertThat(Files.getPosixFilePermissions(data.resolve("log")))
                .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }

    @Test
    void shouldAppendAgainWhenPowerLossHasLeftZerosAtTheEnd() throws IOException {
        byte[] log = syncEntries(1, 1, 2, 3);
        Files.write(directory.resolve("log"), Arrays.copyOf(log, log.length + 100));

        syncEntries(1, 4);

        try (Storage storage = new Storage(directory)) {
            assertThat(storage.lastIndex()).isEqualTo(4);
        }
    }

    @Test
    void shouldFailToLoadAndKeepFileWhenLengthOfEarlierRecordIsDamaged() throws IOException {
        int offset = syncEntries(1).length;
        try (Storage storage = new Storage(directory)) {
            for (int term = 1; term <= 2; term++) {
                storage.setTermAndVote(term, 1);
                storage.sync();
            }
        }
        byte[] log = Files.readAllBytes(directory.resolve("log"));
        log[offset + 1] ^= 1;
        Files.write(directory.resolve("log"), log);

        assertThatThrownBy(() -> new Storage(directory).close()).hasMessageContaining("offset " + offset);
        assertThat(directory.resolve("log")).hasBinaryContent(log);
    }

    @Test
    void shouldFailToLoadAndKeepFileWhenSyncedEndIsZeroed() throws IOException {
        byte[] log = syncEntries(1, 1, 2, 3);
        Arrays.fill(log, log.length - 5, log.length, (byte) 0);
        Files.write(directory.resolve("log"), log);

        assertThatThrownBy(() -> new Storage(directory).close())
                .hasMessageContaining(log.length + " bytes were synced");
        assertThat(directory.resolve("log")).hasBinaryContent(log);
    }

    /** Every start replaces the log, here with the same bytes, so the earlier note still applies to it. */
    @Test
    void shouldLoadWithEarlierNoteWhenVoteWasRepeated() throws IOException {
        byte[] note = {};
        for (int start = 0; start < 2; start++) {
            try (Storage storage = new Storage(directory)) {
                storage.setTermAndVote(1, 2);
                storage.sync();
                note = Files.readAllBytes(directory.resolve("log.synced"));
            }
        }
        new Storage(directory).close();
        Files.write(directory.resolve("log.synced"), note);

        try (Storage storage = new Storage(directory)) {
            assertThat(storage.vote()).isEqualTo(2);
        }
    }

    @Test
    void shouldStartEmptyWhenCrashInterruptedCreationOfLog() throws IOException {
        byte[] log = syncEntries(1);
        Files.delete(directory.resolve("log"));
        Files.delete(directory.resolve("log.synced"));
        Files.write(directory.resolve("temporary"), Arrays.copyOf(log, log.length / 2));

        assertThat(syncEntries(1)).isEqualTo(log);
    }

    /** A record is loaded whole, so a large one would need heap that the running node did not. */
    @Test
    void shouldWriteSmallRecordsWhenItRewritesLargeLog() throws IOException {
        ByteString command = ByteString.copyFrom(new byte[10_000]);
        try (Storage storage = new Storage(directory)) {
            for (int index = 1; index <= 10; index++) {
                storage.append(
                        Entry.newBuilder().setIndex(index).setData(command).build());
            }
            storage.compact(1, new ReplicatedLines((digest, index) -> {}), 0, 0);
        }

        new LogFile(directory.resolve("log"))
                .read(content -> assertThat(content.remaining()).isLessThan(2 * command.size()));
    }

    @Test
    void shouldKeepOnlyLatestSnapshotAndEntriesAfterIt() throws IOException {
        syncEntries(1, 1, 2, 3);
        try (Storage storage = new Storage(directory)) {
            StateMachine<?> state = new ReplicatedLines((digest, index) -> {});
            storage.compact(1, state, 0, 0);
            storage.compact(2, state, 0, 0);
        }

        try (Storage storage = new Storage(directory)) {
            assertThat(storage.entriesAfter(2, 10, 1000))
                    .extracting(Entry::getIndex)
                    .containsExactly(3L);
            assertThat(storage.snapshots().directory().toFile().listFiles())
                    .containsExactly(storage.snapshotFile().toFile());
        }
    }

    @ParameterizedTest
    @CsvSource({"2, 9, 2", "9, 1, 3", "9, 9, 0"})
    void shouldKeepTailWithinBothLimitsWhenItCompacts(int entries, int sizeInEntries, long compacted)
            throws IOException {
        syncEntries(1, 1, 2, 3);
        syncEntries(2, 4, 5);
        try (Storage storage = new Storage(directory)) {
            long bytes = (long) sizeInEntries * Storage.sizeOf(ByteString.EMPTY);
            storage.compact(4, new ReplicatedLines((digest, index) -> {}), entries, bytes);
        }

        try (Storage storage = new Storage(directory)) {
            assertThat(storage.snapshot().getIndex()).isEqualTo(4);
            assertThat(storage.snapshot().getTerm()).isEqualTo(2);
            assertThat(storage.compactedIndex()).isEqualTo(compacted);
            assertThat(storage.termAt(compacted)).isEqualTo(compacted == 0 ? 0 : 1);
            assertThat(storage.lastIndex()).isEqualTo(5);
        }
    }

    @Test
    void shouldDeleteOldSnapshotLaterWhenItCannotBeDeleted() throws IOException {
        syncEntries(1, 1, 2, 3);
        try (Storage storage = new Storage(directory)) {
            StateMachine<?> state = new ReplicatedLines((digest, index) -> {});
            storage.compact(1, state, 0, 0);
            // No system deletes a directory that has a file.
            Path old = storage.snapshotFile();
            Files.delete(old);
            Path obstacle = Files.createFile(Files.createDirectory(old).resolve("obstacle"));

            storage.compact(2, state, 0, 0);
            Files.delete(obstacle);
            storage.compact(3, state, 0, 0);

            assertThat(old).doesNotExist();
        }
    }

    @Test
    void shouldFailToLoadWhenSnapshotIsDamaged() throws IOException {
        syncEntries(1, 1);
        Path snapshot;
        try (Storage storage = new Storage(directory)) {
            storage.compact(1, new ReplicatedLines((digest, index) -> {}), 0, 0);
            snapshot = storage.snapshotFile();
        }
        Files.write(snapshot, LogFileTest.flip(Files.readAllBytes(snapshot), 100));

        assertThatThrownBy(() -> new Storage(directory).close()).hasMessageContaining(snapshot + " is damaged");
    }

    /** Opens the storage, syncs entries, and returns the log file. */
    private byte[] syncEntries(long term, long... indexes) throws IOException {
        try (Storage storage = new Storage(directory)) {
            for (long index : indexes) {
                storage.append(Entry.newBuilder().setTerm(term).setIndex(index).build());
            }
            storage.sync();
        }
        return Files.readAllBytes(directory.resolve("log"));
    }
}
