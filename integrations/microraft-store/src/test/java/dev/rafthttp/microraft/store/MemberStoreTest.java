package dev.rafthttp.microraft.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.microraft.MemberEndpoint;
import dev.rafthttp.microraft.MicroRaftGroups;
import dev.rafthttp.microraft.MicroRaftMember;
import dev.rafthttp.microraft.OperationCodec;
import dev.rafthttp.microraft.fixture.NoOpStateMachine;
import dev.rafthttp.microraft.fixture.RestoredStates;
import dev.rafthttp.microraft.internal.SharedStore;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Samples;
import dev.rafthttp.testkit.Stubs;
import dev.rafthttp.testkit.Timeouts;
import io.microraft.RaftConfig;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.RaftRole;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.log.SnapshotEntry;
import io.microraft.persistence.RestoredRaftState;
import io.microraft.statemachine.StateMachine;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.RocksDBException;

class MemberStoreTest {
    private final MemberEndpoint local = MemberEndpoint.of(1, FreeUrls.next().toString());

    @TempDir
    Path directory;

    @Test
    void shouldListAndContinueGroupsWhenMemberRestarts() throws IOException {
        try (MemberStore store = Models.open(directory);
                MicroRaftGroups groups = groups().build(OperationCodec.strings())) {
            add(groups, store, 7).join().replicate("first").join();
            add(groups, store, 8).join();
            assertThatIllegalStateException().isThrownBy(() -> store.delete(8)).withMessageContaining("is using it");
            groups.remove(8).join();
            store.delete(8);
        }

        try (MemberStore store = Models.open(directory);
                MicroRaftGroups groups = groups().build(OperationCodec.strings())) {
            assertThat(store.groups()).containsExactly(7L);
            RaftNode restarted = add(groups, store, 7).join();

            assertThat(restarted.getTerm().getTerm()).isEqualTo(2);
            assertThat(restarted.replicate("second").join().getCommitIndex()).isEqualTo(4);
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> add(groups, store, 8))
                    .withMessageStartingWith("cannot start replica 1 of group 8: it was deleted");
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 7, -1})
    void shouldRefuseOnlyDeletedIdsUnlessTheyAreImported(long group) throws IOException {
        try (MemberStore store = Models.open(directory)) {
            for (MemberEndpoint replica : List.of(local, Models.endpoint(-2))) {
                store.importReplica(group, RestoredStates.of(replica, List.of(replica), 1), OperationCodec.strings());
                store.delete(group);
            }
            store.delete(group);
        }
        try (MemberStore store = Models.open(directory)) {
            assertThat(store.groups()).isEmpty();
            Models.open(store, 8).log().checkReplica(local);
            SharedStore.Log log = Models.open(store, group).log();
            log.checkReplica(Models.endpoint(3));
            assertThatIllegalArgumentException().isThrownBy(() -> log.checkReplica(local));
            assertThatIllegalArgumentException().isThrownBy(() -> log.checkReplica(Models.endpoint(-2)));
            log.close();

            store.importReplica(group, RestoredStates.of(local, List.of(local), 1), OperationCodec.strings());
            Models.open(store, group).log().checkReplica(local);
        }
    }

    @Test
    void shouldNeitherOpenAbsentStoreNorCreateExistingOne() throws IOException {
        for (Path absent : List.of(directory, directory.resolve("missing"))) {
            assertThatThrownBy(() -> MemberStore.open(absent, Models.CLUSTER, Models.MEMBER))
                    .isInstanceOf(IOException.class)
                    .hasMessageContainingAll(absent.toString(), "first start", "lost or misplaced");
        }
        assertThat(directory).isEmptyDirectory();

        MemberStore.create(directory, Models.CLUSTER, Models.MEMBER).close();
        Map<Path, Integer> created = Directories.hashes(directory);

        assertThatThrownBy(() -> MemberStore.create(directory, Models.CLUSTER, Models.MEMBER))
                .hasMessageContaining("already contains the store of member 1 of cluster cafe");
        assertThat(Directories.hashes(directory)).isEqualTo(created);
        MemberStore.open(directory, Models.CLUSTER, Models.MEMBER).close();
    }

    @Test
    void shouldReleaseReplicaWhenMemberIsNotBuiltOrNeverStarts() throws IOException {
        try (MemberStore store = Models.open(directory)) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> build(member(new ClusterId(0xbeef)), store))
                    .withMessageEndingWith("it belongs to member 1 of cluster cafe");
            assertThatThrownBy(() -> build(member(Models.CLUSTER).raft(raft -> Integer.parseInt("")), store))
                    .isInstanceOf(NumberFormatException.class);

            MicroRaftMember unstarted = build(member(Models.CLUSTER), store);
            assertThatIllegalStateException()
                    .isThrownBy(() -> build(member(Models.CLUSTER), store))
                    .withMessageContaining("a replica is using it");
            unstarted.close();

            try (MicroRaftMember member = build(member(Models.CLUSTER), store)) {
                member.start();
                assertThat(member.node().replicate("x")).succeedsWithin(Timeouts.LONG);
            }
        }
    }

    @Test
    void shouldStartAsVoterWhenCrashHasSeparatedSnapshotFromPromotion() throws IOException {
        try (MemberStore store = Models.open(directory)) {
            SharedStore.Log log = Models.open(store, 0).log();
            log.persistAndFlushLocalEndpoint(Models.local(false));
            log.persistAndFlushInitialGroupMembers(Models.FACTORY
                    .createRaftGroupMembersViewBuilder()
                    .setMembers(List.of(MemberEndpoint.of(2)))
                    .setVotingMembers(List.of(MemberEndpoint.of(2)))
                    .build());
            log.persistSnapshotChunk(Models.chunk(9, 1, 0, 1, ""));
            log.flush();
            log.close();

            try (MicroRaftMember member = build(member(Models.CLUSTER), store)) {
                assertThat(member.node().getReport().join().getResult().getRole())
                        .isEqualTo(RaftRole.FOLLOWER);
            }
        }
    }

    @Test
    void shouldTruncateLogWhenSnapshotsHaveNoChunks() throws IOException {
        StateMachine stateless = Stubs.of(StateMachine.class, (method, arguments) -> "");
        RaftConfig config =
                RaftConfig.newBuilder().setCommitCountToTakeSnapshot(10).build();
        try (MemberStore store = Models.open(directory)) {
            for (int start = 0; start < 2; start++) {
                try (MicroRaftMember member = member(Models.CLUSTER)
                        .raft(raft -> raft.setConfig(config))
                        .build(stateless, OperationCodec.strings(), store.storage())) {
                    member.start();
                    IntStream.range(0, 11)
                            .forEach(i -> member.node().replicate("x").join());
                }
            }

            RestoredRaftState restored = Models.restore(store, 0);
            assertThat(restored.getSnapshotEntry().getIndex()).isEqualTo(20);
            assertThat(restored.getLogEntries()).hasSize(4);
        }
    }

    @Test
    void shouldRefuseLogWhenItExceedsConfiguredCapacity() throws IOException {
        RaftConfig small = RaftConfig.newBuilder()
                .setCommitCountToTakeSnapshot(10)
                .setMaxPendingLogEntryCount(10)
                .build();
        try (MemberStore store = Models.open(directory)) {
            store.importReplica(0, RestoredStates.of(local, List.of(local), 22), OperationCodec.strings());

            assertThatIllegalArgumentException()
                    .isThrownBy(() -> build(member(Models.CLUSTER).raft(raft -> raft.setConfig(small)), store))
                    .withMessageContaining("its log has 22 entries, but its configuration allows 21");
            assertThat(Models.restore(store, 0).getLogEntries()).hasSize(22);
        }
    }

    @Test
    @ExpectedErrors({"cannot write the store", "terminating after a fatal failure"})
    void shouldFailEveryReplicaWithoutRetryWhenOneSyncFails() throws IOException {
        AtomicInteger syncsLeft = new AtomicInteger(1000);
        Set<Long> failed = ConcurrentHashMap.newKeySet();
        try (MemberStore store = Models.open(directory, Models.MEMBER, rocks -> {
                    if (syncsLeft.decrementAndGet() == 0) {
                        throw new RocksDBException("I/O error");
                    }
                    rocks.syncWal();
                });
                MicroRaftGroups groups = groups().onGroupFailure(failed::add).build(OperationCodec.strings())) {
            RaftNode writing = add(groups, store, 7).join();
            add(groups, store, 8).join();
            writing.replicate("acknowledged").join();

            syncsLeft.set(1);
            assertThat(writing.replicate("in doubt")).failsWithin(Timeouts.LONG);

            await().atMost(Timeouts.LONG).until(() -> failed.equals(Set.of(7L, 8L)));
            assertThatThrownBy(() -> add(groups, store, 9))
                    .hasMessageEndingWith("cannot write the store in " + directory.toRealPath() + ": I/O error");
            assertThat(syncsLeft).hasValue(0);
        }
        try (MemberStore store = Models.open(directory)) {
            assertThat(Models.describe(Models.restore(store, 7))).contains("entry 2@1 acknowledged");
        }
    }

    @Test
    @ExpectedErrors("terminating after a fatal failure")
    void shouldFailRunningReplicaWhenStoreIsClosedFirst() throws IOException {
        CompletableFuture<Long> failed = new CompletableFuture<>();
        try (MicroRaftGroups groups = groups().onGroupFailure(failed::complete).build(OperationCodec.strings())) {
            try (MemberStore store = Models.open(directory)) {
                add(groups, store, 7).join();
            }

            assertThat(failed).succeedsWithin(Timeouts.LONG).isEqualTo(7L);
        }
    }

    @Test
    @ExpectedErrors("cannot write the store")
    void shouldImportAllOrNothingWhenProcessEndsAtAnySync() throws IOException {
        RestoredRaftState state;
        try (MemberStore source = Models.open(directory.resolve("source"))) {
            SharedStore.Log log = Models.create(source, 7);
            log.persistSnapshotChunk(Models.chunk(5, 1, 0, 1, "c".repeat(3 << 20)));
            log.persistLogEntries(List.of(Models.entry(6, 1, "e".repeat(3 << 20))));
            log.persistAndFlushTerm(Models.term(2, Models.endpoint(2)));
            log.close();
            state = Models.restore(source, 7);
        }
        Path target = directory.resolve("target");
        boolean isImported = false;
        int attempts = 0;
        while (!isImported) {
            AtomicInteger syncsLeft = new AtomicInteger(++attempts);
            try (MemberStore store = Models.open(target, Models.MEMBER, rocks -> {
                if (syncsLeft.decrementAndGet() == 0) {
                    throw new RocksDBException("killed");
                }
            })) {
                store.importReplica(7, state, OperationCodec.strings());
            } catch (IOException e) {
                assertThat(e).hasMessageEndingWith("killed");
            }
            try (MemberStore store = Models.open(target)) {
                isImported = store.groups().contains(7L);
                if (isImported) {
                    assertThat(Models.describe(Models.restore(store, 7))).isEqualTo(Models.describe(state));
                    assertThatIllegalStateException()
                            .isThrownBy(() -> store.importReplica(7, state, OperationCodec.strings()));
                }
            }
        }
        assertThat(attempts).isGreaterThan(3);
    }

    @Test
    void shouldDropEntryWhenCrashHasLeftOnlySomeOfItsPieces() throws IOException {
        try (MemberStore store = Models.open(directory)) {
            // The first pieces fill a batch, which is synced. The last one is not.
            Models.create(store, 7).persistLogEntries(List.of(Models.entry(1, 1, "x".repeat(5 << 19))));
        }
        try (MemberStore store = Models.open(directory)) {
            SharedStore.Opened opened = Models.open(store, 7);
            assertThat(opened.restored().getLogEntries()).isEmpty();
            opened.log().persistLogEntries(List.of(Models.entry(1, 2, "small")));
            opened.log().close();

            assertThat(Models.describe(Models.restore(store, 7))).endsWith("entry 1@2 small");
        }
    }

    @Test
    void shouldRefuseDirectoryWhenItIsOpenOrContainsOtherFiles() throws IOException {
        Path nested = directory.resolve("store");
        try (MemberStore store = Models.open(nested)) {
            assertThatThrownBy(() -> Models.open(nested)).hasMessageEndingWith("it is already open in this process");
            assertThat(store.groups()).isEmpty();
        }

        assertThatThrownBy(() -> Models.open(directory))
                .hasMessageEndingWith("it is not a store, and not empty: it contains store");
        assertThat(directory.toFile().list()).containsExactly("store");
    }

    @Test
    void shouldCreateStoreWhenEarlierCreationWasInterruptedOnNewVolume() throws IOException {
        Files.createDirectory(directory.resolve("lost+found"));
        Files.writeString(Files.createDirectory(directory.resolve("db.new")).resolve("CURRENT"), "torn");

        assertThatThrownBy(() -> MemberStore.open(directory, Models.CLUSTER, Models.MEMBER))
                .hasMessageContaining("the directory is empty");
        try (MemberStore store = Models.open(directory)) {
            Models.create(store, 7);

            assertThat(store.groups()).containsExactly(7L);
        }
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void shouldKeepDataPrivateWhenDirectoryIsShared() throws IOException {
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));

        Models.open(directory).close();

        assertThat(directory.toFile().listFiles())
                .hasSize(3)
                .allSatisfy(
                        file -> assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file.toPath())))
                                .endsWith("------"));
    }

    @Test
    void shouldOpenSampleOfVersion1() throws IOException {
        try (MemberStore store = Models.open(Samples.copy("0.2.0/member-store", directory.resolve("sample")))) {
            assertThat(store.groups()).containsExactly(7L, -1L);
            for (long group : List.of(0L, 7L, -1L)) {
                assertThat(Models.describe(Models.restore(store, group)))
                        .isEqualTo(Files.readAllLines(Samples.path("0.2.0/member-store.txt")));
            }
        }
    }

    @Test
    void shouldOpenSampleWithTombstone() throws IOException {
        try (MemberStore store = Models.open(Samples.copy("511e82993/member-store", directory.resolve("sample")))) {
            assertThat(store.groups()).containsExactly(7L);
            for (long group : List.of(0L, 7L)) {
                assertThat(Models.describe(Models.restore(store, group)))
                        .isEqualTo(Files.readAllLines(Samples.path("511e82993/member-store.txt")));
            }
            SharedStore.Log deleted = Models.open(store, 8).log();
            assertThatThrownBy(() -> deleted.checkReplica(local)).hasMessageContaining("it was deleted");
            deleted.checkReplica(Models.endpoint(4));
        }
    }

    /** Without its MANIFEST's last record, the killed store needs both of its recycled logs. */
    @ParameterizedTest
    @CsvSource({"stopped, false", "killed, false", "killed, true"})
    void shouldOpenSampleWithRecycledLogs(String end, boolean isFlushTorn) throws IOException {
        Path sample = directory.resolve("sample");
        try (FileSystem zip = FileSystems.newFileSystem(Samples.path("c95568f9f/member-store-" + end + ".zip"))) {
            Directories.copy(zip.getPath("/"), sample);
        }
        if (isFlushTorn) {
            Path manifest = Directories.last(sample, "MANIFEST.*");
            Directories.overwrite(manifest, Files.size(manifest) - 20, new byte[20]);
        }

        for (int start = 0; start < 2; start++) {
            try (MemberStore store = MemberStore.open(sample, Models.CLUSTER, Models.MEMBER)) {
                assertThat(Models.describe(Models.restore(store, 7)))
                        .isEqualTo(Files.readAllLines(Samples.path("c95568f9f/member-store.txt")));
            }
        }
    }

    @Test
    void shouldCompleteSnapshotWhenItsChunksListMembersDifferently() throws IOException {
        List<RaftEndpoint> reordered = List.of(MemberEndpoint.of(12), Models.endpoint(2), local);
        SnapshotChunk first = Models.chunk(9, 1, 0, 2, "first");
        SnapshotChunk second = Models.FACTORY
                .createSnapshotChunkBuilder()
                .setIndex(9)
                .setTerm(1)
                .setSnapshotChunkIndex(1)
                .setSnapshotChunkCount(2)
                .setOperation("second")
                .setGroupMembersView(Models.FACTORY
                        .createRaftGroupMembersViewBuilder()
                        .setLogIndex(9)
                        .setMembers(reordered)
                        .setVotingMembers(reordered.subList(1, 3))
                        .build())
                .build();
        SnapshotEntry snapshot = Models.FACTORY
                .createSnapshotEntryBuilder()
                .setIndex(9)
                .setTerm(1)
                .setGroupMembersView(first.getGroupMembersView())
                .setSnapshotChunks(List.of(first, second))
                .build();
        try (MemberStore store = Models.open(directory)) {
            SharedStore.Log log = Models.create(store, 7);
            log.persistSnapshotChunk(first);
            assertThatThrownBy(() -> log.persistIfEmpty(snapshot))
                    .isInstanceOf(IOException.class)
                    .hasMessage("cannot acknowledge snapshot 9: the store has only 1 of its 2 chunks");

            log.persistSnapshotChunk(second);
            log.persistIfEmpty(snapshot);
        }

        try (MemberStore store = Models.open(directory)) {
            assertThat(Models.chunks(Models.restore(store, 7)))
                    .extracting(SnapshotChunk::getOperation)
                    .containsExactly("first", "second");
        }
    }

    private MicroRaftGroups.Builder groups() {
        return MicroRaftGroups.builder(Models.CLUSTER, local, List.of(local));
    }

    private CompletableFuture<RaftNode> add(MicroRaftGroups groups, MemberStore store, long group) {
        return groups.add(
                group,
                store.storage(),
                raft -> raft.setLocalEndpoint(local)
                        .setInitialGroupMembers(List.of(local))
                        .setStateMachine(new NoOpStateMachine()));
    }

    private MicroRaftMember.Builder member(ClusterId cluster) {
        return MicroRaftMember.builder(cluster, local, List.of(local));
    }

    private static MicroRaftMember build(MicroRaftMember.Builder builder, MemberStore store) {
        return builder.build(new NoOpStateMachine(), OperationCodec.strings(), store.storage());
    }
}
