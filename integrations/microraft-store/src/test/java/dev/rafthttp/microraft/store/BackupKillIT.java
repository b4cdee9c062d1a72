package dev.rafthttp.microraft.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.microraft.OperationCodec;
import dev.rafthttp.microraft.internal.SharedStore;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.testkit.Timeouts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kills a backup or a restore as soon as a file of one of its steps appears. The data exceeds that process's heap. */
@Tag("nodes")
class BackupKillIT {
    private static final int ENTRIES = 40;

    private final Path directory;
    private final Path source;
    private final Path target;

    BackupKillIT(@TempDir Path directory) {
        this.directory = directory;
        source = directory.resolve("source");
        target = directory.resolve("target");
    }

    @BeforeEach
    void write() throws IOException {
        try (MemberStore store = Models.open(source)) {
            SharedStore.Log log = Models.create(store, 7);
            for (int index = 1; index <= ENTRIES; index++) {
                log.persistLogEntries(List.of(Models.entry(index, 1, "x".repeat(1 << 20))));
            }
            log.flush();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"lock", "db.new/checkpoint.tmp", "db.new/CURRENT", "db.new/synced", "db.new/OWNER", "db"})
    void shouldCompleteBackupOrLeaveNone(String step) throws IOException {
        killAt("backup", step);

        if (Files.notExists(target.resolve("db"))) {
            try (MemberStore store = Models.open(source)) {
                store.backup(target);
            }
        }

        Path restored = directory.resolve("restored");
        assertWhole(restored, MemberStore.restore(target, restored, Models.endpoint(1)));
        assertWhole(source, Models.CLUSTER);
    }

    @ParameterizedTest
    @ValueSource(strings = {"lock", "db.new/CURRENT", "db.new/synced", "db.new/OWNER", "db"})
    void shouldCompleteRestoreOrLeaveNone(String step) throws IOException {
        Map<Path, Integer> before = Directories.hashes(source);

        killAt("restore", step);

        assertThat(Directories.hashes(source)).isEqualTo(before);
        assertWhole(
                target,
                Files.exists(target.resolve("db"))
                        ? Owner.read(target.resolve("db")).cluster()
                        : MemberStore.restore(source, target, Models.endpoint(1)));
    }

    private void killAt(String call, String step) {
        Command command =
                Jvm.main(List.of("-Xmx32m"), Caller.class, List.of(call, source.toString(), target.toString()));
        try (ChildProcess caller = command.start(directory.resolve("caller.log"))) {
            await().atMost(Timeouts.LONG)
                    .pollInSameThread()
                    .pollInterval(Duration.ofNanos(200_000))
                    .failFast(() ->
                            assertThat(caller.isAlive()).as(caller::output).isTrue())
                    .until(() -> Files.exists(target.resolve(step)) || Files.exists(target.resolve("db")));
            caller.kill();
        }
    }

    private static void assertWhole(Path path, ClusterId cluster) throws IOException {
        try (MemberStore store = MemberStore.open(path, cluster, Models.MEMBER)) {
            assertThat(store.open(cluster, Models.MEMBER, 7, OperationCodec.strings())
                            .restored()
                            .getLogEntries()
                            .size())
                    .isEqualTo(ENTRIES);
        }
    }

    static final class Caller {
        private Caller() {}

        public static void main(String[] args) throws IOException, InterruptedException {
            if (args[0].equals("backup")) {
                Models.open(Path.of(args[1])).backup(Path.of(args[2]));
            } else {
                MemberStore.restore(Path.of(args[1]), Path.of(args[2]), Models.endpoint(1));
            }
            Thread.currentThread().join();
        }
    }
}
