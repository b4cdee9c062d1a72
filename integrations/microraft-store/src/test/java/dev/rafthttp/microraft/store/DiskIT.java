package dev.rafthttp.microraft.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.microraft.internal.SharedStore;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.testkit.Seed;
import dev.rafthttp.testkit.Timeouts;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the store's disk space, and what happens to its process. The full disk needs root. */
class DiskIT {
    private static final int MIB = 1 << 20;
    private static final String WAL = "\\d+\\.log";

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"group", "snapshot", "entries"})
    void shouldFreeSpaceWhenStoreIsIdleAfterDeleting(String deleted) throws IOException {
        try (MemberStore store = Models.open(directory)) {
            SharedStore.Log log = Models.create(store, 7);
            String value = "x".repeat(MIB);
            for (int i = 0; i < 200; i++) {
                if (deleted.equals("snapshot")) {
                    log.persistSnapshotChunk(Models.chunk(1, 1, i, 200, value));
                } else {
                    log.persistLogEntries(List.of(Models.entry(i + 1, 1, value)));
                }
            }
            log.flush();
            assertThat(size()).isGreaterThan(200 * MIB);

            if (deleted.equals("group")) {
                log.close();
                store.delete(7);
            } else {
                log.persistSnapshotChunk(Models.chunk(200, 1, 0, 1, "small"));
                log.flush();
                log.truncateLogEntriesUntil(200);
                log.flush();
            }

            await().atMost(Timeouts.LONG).ignoreExceptions().until(() -> size() < 70 * MIB);
        }
    }

    @Test
    void shouldLetOtherWritesPassWhenChunkIsLarge() throws IOException {
        AtomicInteger syncs = new AtomicInteger();
        try (MemberStore store = Models.open(directory, Models.MEMBER, rocks -> syncs.incrementAndGet())) {
            Models.create(store, 7).persistSnapshotChunk(Models.chunk(1, 1, 0, 1, "x".repeat(100 * MIB)));
        }

        assertThat(syncs).as("batches of at most 3 MiB").hasValueGreaterThan(33);
    }

    @Test
    void shouldRefuseSecondProcessAndKeepSyncedEntriesWhenFirstIsKilled(@TempDir Path temporary) throws IOException {
        for (int acknowledged : List.of(1, 200, 1200)) {
            try (ChildProcess writer = writer(temporary).startPiped()) {
                BufferedReader output = writer.process().inputReader();
                long synced = 0;
                while (synced < acknowledged) {
                    synced = Long.parseLong(output.readLine());
                }
                assertThatThrownBy(() -> Models.open(directory)).hasMessageEndingWith("another process is using it");

                writer.kill();

                try (MemberStore store = Models.open(directory)) {
                    assertThat(Models.restore(store, 7).getLogEntries().size()).isGreaterThanOrEqualTo(acknowledged);
                }
                assertThat(temporary).as("the native library's directory").isEmptyDirectory();
            }
        }
    }

    /** The writes fill several logs, and RocksDB has flushed some of them. */
    @Test
    @ExpectedErrors("the power has failed")
    void shouldKeepSyncedEntriesWhenPowerFailsAfterFlushes() throws IOException {
        long seed = Seed.or(1);
        Random random = new Random(seed);
        for (int round = 0; round < Integer.getInteger("power.rounds", 4); round++) {
            Path path = directory.resolve("round-" + round);
            SimulatedDisk disk = new SimulatedDisk(path, random);
            long[] synced = {0};
            try (MemberStore store = Models.open(path, Models.MEMBER, disk)) {
                SharedStore.Log log = Models.create(store, 7);
                int last = 90 + random.nextInt(80);
                assertThatThrownBy(() -> {
                            for (; ; synced[0]++) {
                                if (synced[0] == last) {
                                    disk.powerOff();
                                }
                                log.persistLogEntries(
                                        List.of(Models.entry(synced[0] + 1, 1, "x".repeat(random.nextInt(MIB)))));
                                log.flush();
                            }
                        })
                        .hasMessageEndingWith("the power has failed");
            }
            disk.loseUnsyncedData();

            try (MemberStore store = Models.open(path)) {
                assertThat(Models.restore(store, 7).getLogEntries().size())
                        .as(Seed.howToRepeat(seed))
                        .isGreaterThanOrEqualTo((int) synced[0]);
            }
        }
    }

    /** The disk fills up in the write-ahead log, or while RocksDB writes a table in the background. */
    @ParameterizedTest
    @ValueSource(ints = {5, 30, 45})
    void shouldFailAndKeepSyncedEntriesWhenDiskIsFull(int mebibytes, @TempDir Path temporary) {
        // The second run finds more space, and begins by printing the number of entries.
        String script = """
                mount -t tmpfs -o "size=${1}m" tmpfs "$0" && shift && ! "$@" && echo repaired &&
                mount -o remount,size=200m "$0" && { "$@" | head -n 1; }
                """;
        List<Object> words = new ArrayList<>(List.of("unshare", "--mount", "sh", "-c", script, directory, mebibytes));
        words.addAll(writer(temporary).words());

        Command.Result result = Command.of(words).run();

        assertThat(result.stderr()).contains("IOException: cannot write the store in " + directory);
        List<String> lines = result.stdout()
                .lines()
                .filter(line -> line.matches("\\d+|repaired"))
                .toList();
        int repaired = lines.indexOf("repaired");
        assertThat(Long.parseLong(lines.get(repaired + 1)))
                .isGreaterThanOrEqualTo(Long.parseLong(lines.get(repaired - 1)))
                .isGreaterThan(10);
    }

    /** A reused log would still contain its old values, which recovery can take for records. */
    @Test
    void shouldLeaveNoOldValueInLogWhenLogsHaveChanged() throws IOException {
        try (MemberStore store = Models.open(directory)) {
            SharedStore.Log log = Models.create(store, 7);
            long index = 0;
            for (int change = 0; change < 3; change++) {
                index = fillLog(directory, log, index);
                int tables = change + 1;
                await().atMost(Timeouts.LONG)
                        .ignoreExceptions()
                        .until(() -> Directories.files(directory, WAL).size() == 1
                                && Directories.files(directory, ".*sst").size() >= tables);
            }

            assertThat(Files.size(Directories.last(directory, WAL))).isLessThan(2 * MIB);
        }
    }

    /** Appends entries until RocksDB begins a new log and flushes the old one. Returns the last index. */
    private static long fillLog(Path store, SharedStore.Log log, long lastIndex) throws IOException {
        long index = lastIndex;
        for (String first = newestLog(store); first.equals(newestLog(store)); log.flush()) {
            log.persistLogEntries(List.of(Models.entry(++index, 1, "x".repeat(MIB / 2))));
        }
        return index;
    }

    private static String newestLog(Path store) {
        return Collections.max(List.of(store.resolve("db").toFile().list((parent, name) -> name.matches(WAL))));
    }

    /** Only the tables find no space. On a full file system, the flush would race the new log for the last pages. */
    @Test
    @ExpectedErrors("No space left on device")
    void shouldFailIdleStoreWhenFlushFindsDiskFull() throws IOException {
        try (MemberStore store = Models.open(directory)) {
            SharedStore.Log log = Models.create(store, 7);
            for (int number = 0; number < 100; number++) {
                Files.createSymbolicLink(
                        directory.resolve(String.format(Locale.ROOT, "db/%06d.sst", number)), Path.of("/dev/full"));
            }

            fillLog(directory, log, 0);

            assertThat(log.failure()
                            .orTimeout(Timeouts.LONG.toSeconds(), TimeUnit.SECONDS)
                            .join())
                    .hasMessageContainingAll("cannot write the store", ".sst", "No space left on device");
        }
    }

    @Test
    void shouldUseRocksDbsOwnWaysToFindLibraryWhenTemporaryDirectoryIsUnusable(@TempDir Path library)
            throws IOException {
        Path missing = directory.resolve("missing");
        assertThat(writer(missing).run().stderr()).contains("cannot unpack RocksDB's native library into " + missing);

        for (int start = 0; start < 2; start++) {
            try (ChildProcess writer = writer(missing)
                    .env("ROCKSDB_SHAREDLIB_DIR", library.toString())
                    .startPiped()) {
                assertThat(writer.process().inputReader().readLine()).matches("\\d+");
                writer.kill();
            }
            assertThat(library.toFile().list()).hasSize(1);
            if (start == 0) {
                // Verifying a torn MANIFEST needs a directory too.
                Files.write(Directories.last(directory, "MANIFEST.*"), new byte[] {1, 2, 3}, StandardOpenOption.APPEND);
            }
        }

        try (ChildProcess writer =
                writer(missing).env("LD_LIBRARY_PATH", library.toString()).startPiped()) {
            assertThat(writer.process().inputReader().readLine()).matches("\\d+");
        }
    }

    @Test
    void shouldNameCauseWhenLibraryDoesNotLink(@TempDir Path broken) {
        Command writer = Jvm.main(List.of(), Writer.class, List.of(directory.toString()));
        String script = "mount -t tmpfs -o noexec tmpfs \"$0\" && ROCKSDB_SHAREDLIB_DIR=$0 exec \"$@\"";
        List<Object> words = new ArrayList<>(List.of("unshare", "--mount", "sh", "-c", script, broken));
        words.addAll(writer.words());

        assertThat(Command.of(words).run().stderr())
                .contains("cannot load RocksDB's native library: " + broken, "mounted with noexec");
    }

    private Command writer(Path temporary) {
        return Jvm.main(List.of("-Djava.io.tmpdir=" + temporary), Writer.class, List.of(directory.toString()));
    }

    private long size() throws IOException {
        return Directories.files(directory, ".*").stream()
                .mapToLong(file -> file.toFile().length())
                .sum();
    }

    /** Appends entries of 64 KiB, and prints how many are durable. */
    static final class Writer {
        private Writer() {}

        public static void main(String[] args) throws IOException {
            try (MemberStore store = Models.open(Files.createDirectories(Path.of(args[0])))) {
                long count = store.groups().isEmpty()
                        ? 0
                        : Models.restore(store, 7).getLogEntries().size();
                SharedStore.Log log = Models.create(store, 7);
                for (; count < 2000 && !System.out.checkError(); log.flush()) {
                    System.out.println(count);
                    log.persistLogEntries(List.of(Models.entry(++count, 1, "x".repeat(64 << 10))));
                }
                System.in.read();
            }
        }
    }
}
