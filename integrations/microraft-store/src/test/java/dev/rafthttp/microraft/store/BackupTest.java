package dev.rafthttp.microraft.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.microraft.MemberEndpoint;
import dev.rafthttp.microraft.MicroRaftMember;
import dev.rafthttp.microraft.OperationCodec;
import dev.rafthttp.microraft.ReplicaStorage;
import dev.rafthttp.microraft.fixture.NoOpStateMachine;
import dev.rafthttp.microraft.fixture.RestoredStates;
import dev.rafthttp.microraft.internal.SharedStore;
import dev.rafthttp.testkit.Samples;
import io.microraft.MembershipChangeMode;
import io.microraft.persistence.RestoredRaftState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Starts with a stopped store and its backup. Group 7 has data, and the replica of group 8 was deleted. */
class BackupTest {
    private static final MemberEndpoint JOINING = Models.endpoint(2);
    private static final MemberEndpoint VOTER = Models.endpoint(5);
    private static final String LARGE = "x".repeat(5 << 19);

    private final Path directory;
    private final Path store;
    private final Path backup;
    private final Path target;

    BackupTest(@TempDir Path directory) {
        this.directory = directory;
        store = directory.resolve("store");
        backup = directory.resolve("backup");
        target = directory.resolve("target");
    }

    @BeforeEach
    void write() throws IOException {
        try (MemberStore running = Models.open(store)) {
            Models.create(running, 8).close();
            running.delete(8);
            SharedStore.Log log = Models.create(running, 7);
            log.persistAndFlushLocalEndpoint(Models.local(false));
            log.persistAndFlushTerm(Models.term(3, Models.endpoint(2)));
            log.persistSnapshotChunk(Models.chunk(9, 1, 0, 2, LARGE));
            log.persistSnapshotChunk(Models.chunk(9, 1, 1, 2, ""));
            log.flush();
            log.persistSnapshotChunk(Models.chunk(20, 3, 0, 2, "incomplete"));
            Object removal = Models.FACTORY
                    .createUpdateRaftGroupMembersOpBuilder()
                    .setEndpoint(VOTER)
                    .setMode(MembershipChangeMode.REMOVE_MEMBER)
                    .setMembers(Models.members(0, 3).getMembers())
                    .setVotingMembers(Models.members(0, 3).getVotingMembers())
                    .build();
            log.persistLogEntries(List.of(Models.entry(10, 2, removal), Models.entry(11, 3, "not synced")));

            running.backup(backup);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"store", "backup"})
    void shouldKeepDataAndRewriteMembershipWithoutChangingSource(String name) throws IOException {
        Path source = directory.resolve(name);
        Map<Path, Integer> before = Directories.hashes(source);

        MemberStore.verify(source);
        ClusterId cluster = MemberStore.restore(source, target, VOTER);

        assertThat(Directories.hashes(source)).isEqualTo(before);
        assertThat(cluster).isNotIn(Models.CLUSTER, MemberStore.restore(source, directory.resolve("second"), VOTER));
        try (MemberStore restored = MemberStore.open(target, cluster, VOTER.id())) {
            String urls = "[[http://member-5:2380]]";
            assertThat(restored.groups()).containsExactly(7L);
            assertThat(Models.describe(read(restored, cluster, 7)))
                    .containsExactly(
                            "local " + urls + " votes",
                            "initial 0 " + urls + " [5]",
                            "term 3 vote null",
                            "chunk 0/2 at 9@1 9 " + urls + " [5] " + LARGE.length() + " characters, hash "
                                    + LARGE.hashCode(),
                            "chunk 1/2 at 9@1 9 " + urls + " [5] ",
                            "entry 10@2 ADD_OR_PROMOTE_TO_FOLLOWER 5 " + urls,
                            "entry 11@3 not synced");
            restored.open(cluster, VOTER.id(), 8, OperationCodec.strings())
                    .log()
                    .checkReplica(Models.endpoint(1));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"member-store", "backup"})
    void shouldVerifyAndRestoreSample(String name) throws IOException {
        Path sample = Samples.copy("511e82993/" + name, directory.resolve("sample"));

        MemberStore.verify(sample);
        ClusterId cluster = MemberStore.restore(sample, target, VOTER);

        try (MemberStore restored = MemberStore.open(target, cluster, VOTER.id())) {
            String urls = "[[http://member-5:2380]]";
            assertThat(restored.groups()).containsExactly(7L);
            for (long group : List.of(0L, 7L)) {
                assertThat(Models.describe(read(restored, cluster, group)))
                        .containsExactly(
                                "local " + urls + " votes",
                                "initial 0 " + urls + " [5]",
                                "term 2 vote null",
                                "chunk 0/2 at 4@1 4 " + urls + " [5] first",
                                "chunk 1/2 at 4@1 4 " + urls + " [5] second",
                                "entry 5@1 value-5",
                                "entry 6@2 value-6",
                                "entry 7@2 ADD_OR_PROMOTE_TO_FOLLOWER 5 " + urls);
            }
        }
    }

    @Test
    void shouldRestoreReplicaIdOfEachGroupAndSnapshotWithoutChunks() throws IOException {
        try (MemberStore running = Models.open(store)) {
            Models.create(running, 9)
                    .persistIfEmpty(new ReplicaFormat.SnapshotHeader(4, 1, 0, Models.members(0, 3)).entry(List.of()));
        }

        ClusterId cluster = MemberStore.restore(store, target, VOTER.id(), group -> MemberEndpoint.of(0x500 + group));

        try (MemberStore restored = MemberStore.open(target, cluster, VOTER.id())) {
            assertThat(read(restored, cluster, 7).getInitialGroupMembers().getMembers())
                    .containsExactly(MemberEndpoint.of(0x507));
            assertThat(read(restored, cluster, 9)
                            .getSnapshotEntry()
                            .getGroupMembersView()
                            .getMembers())
                    .containsExactly(MemberEndpoint.of(0x509));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void shouldRefuseEmptyMemberWhenItWouldFoundRestoredCluster(int oldFounders) throws IOException {
        ClusterId cluster = MemberStore.restore(backup, target, VOTER);
        List<MemberEndpoint> old =
                List.of(JOINING, Models.endpoint(1), Models.endpoint(3)).subList(0, oldFounders);

        assertThatIllegalArgumentException()
                .isThrownBy(() -> buildEmpty(cluster, old))
                .withMessageContaining("cannot found cluster " + cluster + " as member 2, which has no data");
        assertThatNoException().isThrownBy(() -> buildEmpty(cluster, List.of(VOTER)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldRefuseOldFounderAtEveryStartInRestoredCluster(boolean hasOldData) throws IOException {
        ClusterId cluster = MemberStore.restore(backup, target, VOTER);
        List<MemberEndpoint> old = List.of(Models.endpoint(1), JOINING, Models.endpoint(3));

        try (MemberStore joining = MemberStore.create(directory.resolve("joining"), cluster, JOINING.id())) {
            if (hasOldData) {
                joining.importReplica(0, RestoredStates.of(JOINING, old, 1), OperationCodec.strings());
            }
            for (int start = 0; start < 2; start++) {
                assertThatIllegalArgumentException()
                        .isThrownBy(() -> build(cluster, hasOldData ? List.of(VOTER) : old, joining.storage()))
                        .withMessageContaining(hasOldData ? "whose data has 3 founders" : "which has no data");
            }
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, -1, 0x48674bc7, 0x0123456789abcdefL})
    void shouldLetEmptyMemberFoundClusterWhoseIdPeopleChose(long id) {
        assertThatNoException().isThrownBy(() -> buildEmpty(new ClusterId(id), List.of(JOINING)));
    }

    private static void buildEmpty(ClusterId cluster, List<MemberEndpoint> founders) {
        build(cluster, founders, ReplicaStorage.inMemory());
    }

    private static void build(ClusterId cluster, List<MemberEndpoint> founders, ReplicaStorage storage) {
        MicroRaftMember.builder(cluster, JOINING, founders)
                .build(new NoOpStateMachine(), OperationCodec.strings(), storage)
                .close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldRejectStoreWhenNoReplicaHasEntryOrSnapshot(boolean hasReplica) throws IOException {
        String cause = "no replica in it has an entry or a snapshot";
        try (MemberStore running = Models.open(store)) {
            running.delete(7);
            if (hasReplica) {
                SharedStore.Log log = Models.create(running, 0);
                log.persistAndFlushTerm(Models.term(3, Models.endpoint(2)));
                log.persistSnapshotChunk(Models.chunk(20, 3, 0, 2, "incomplete"));
            }

            assertThatThrownBy(() -> running.backup(target)).hasMessageContaining(cause);
        }

        assertThatThrownBy(() -> MemberStore.verify(store)).hasMessageContaining(cause);
        assertThatThrownBy(() -> MemberStore.restore(store, target, VOTER)).hasMessageContaining(cause);
        assertThat(target).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldBackUpWhenOneReplicaHasEntryOrSnapshot(boolean isSnapshot) throws IOException {
        try (MemberStore running = Models.open(directory.resolve("other"))) {
            Models.create(running, 1);
            SharedStore.Log log = Models.create(running, 2);
            if (isSnapshot) {
                log.persistSnapshotChunk(Models.chunk(9, 1, 0, 1, "all"));
                log.flush();
            } else {
                log.persistLogEntries(List.of(Models.entry(1, 1, "first")));
            }

            running.backup(target);
        }

        assertThatNoException().isThrownBy(() -> MemberStore.verify(target));
    }

    @Test
    void shouldNotStartMemberOnBackup() throws IOException {
        Map<Path, Integer> before = Directories.hashes(backup);

        assertThatThrownBy(() -> MemberStore.open(backup, Models.CLUSTER, Models.MEMBER))
                .hasMessageContaining("it is a backup");
        assertThatThrownBy(() -> MemberStore.create(backup, Models.CLUSTER, new MemberId(2)))
                .hasMessageContaining("already contains the backup");

        assertThat(Directories.hashes(backup)).isEqualTo(before);
    }

    @Test
    void shouldRefuseUsedTargetAndRunningSource() throws IOException {
        ClusterId cluster = MemberStore.restore(backup, target, VOTER);
        Map<Path, Integer> before = Directories.hashes(target);

        assertThatThrownBy(() -> MemberStore.restore(backup, target, VOTER))
                .hasMessageContaining("already contains the store of member 5 of cluster " + cluster);
        assertThatThrownBy(() -> MemberStore.restore(backup, directory, VOTER)).hasMessageContaining("not empty");
        assertThatThrownBy(() -> MemberStore.restore(backup, backup.resolve("a/b"), VOTER))
                .hasMessageContaining("outside the source");
        MemberStore running = Models.open(store);
        try (running) {
            assertThatThrownBy(() -> running.backup(target)).hasMessageContaining("already contains the store");
            assertThatThrownBy(() -> running.backup(backup)).hasMessageContaining("already contains the backup");
            assertThatThrownBy(() -> MemberStore.restore(store, directory.resolve("other"), VOTER))
                    .hasMessageContaining("already open");
            Models.create(running, 9);
        }
        assertThatIllegalStateException().isThrownBy(() -> running.backup(directory.resolve("late")));

        assertThat(Directories.hashes(target)).isEqualTo(before);
    }

    @ParameterizedTest
    @ValueSource(strings = {".*sst", "MANIFEST.*", "CURRENT", "OWNER", "synced"})
    void shouldRefuseBackupWhenFileIsChangedCutOrMissing(String name) throws IOException {
        for (String damage : List.of("changed", "cut", "missing")) {
            Path copy = Directories.copy(backup, directory.resolve(damage));
            Path file = Directories.last(copy, name);
            long middle = Files.size(file) / 2;
            switch (damage) {
                case "changed" -> Directories.overwrite(file, middle, new byte[] {'?'});
                case "cut" -> Directories.cut(file, middle);
                default -> Files.delete(file);
            }

            assertThatThrownBy(() -> MemberStore.verify(copy), damage).hasMessageMatching("(?s).*(damaged|lost).*");
            assertThatThrownBy(() -> MemberStore.restore(copy, target, VOTER)).isInstanceOf(IOException.class);
            assertThat(target).doesNotExist();
        }
    }

    @Test
    void shouldRefuseRestoredStoreWhenItHasLostItsLogBeforeItsFirstStart() throws IOException {
        ClusterId cluster = MemberStore.restore(backup, target, VOTER);
        Files.delete(Directories.last(target, "\\d+\\.log"));

        assertThatThrownBy(() -> MemberStore.open(target, cluster, VOTER.id()))
                .hasMessageContaining("it has lost synced writes");
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void shouldKeepBackupPrivateWhenDirectoryIsShared() throws IOException {
        Files.setPosixFilePermissions(Files.createDirectory(target), PosixFilePermissions.fromString("rwxr-xr-x"));

        try (MemberStore running = Models.open(store)) {
            running.backup(target);
        }

        MemberStore.verify(target);
        assertThat(target.toFile().listFiles())
                .isNotEmpty()
                .allSatisfy(
                        file -> assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file.toPath())))
                                .endsWith("------"));
    }

    private static RestoredRaftState read(MemberStore store, ClusterId cluster, long group) throws IOException {
        return store.open(cluster, VOTER.id(), group, OperationCodec.strings()).restored();
    }
}
