package dev.rafthttp.microraft.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.ClusterId;
import dev.rafthttp.microraft.MemberEndpoint;
import dev.rafthttp.microraft.MicroRaftGroups;
import dev.rafthttp.microraft.OperationCodec;
import dev.rafthttp.microraft.fixture.NoOpStateMachine;
import dev.rafthttp.microraft.fixture.RestoredStates;
import dev.rafthttp.microraft.internal.SharedStore;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Timeouts;
import io.microraft.RaftNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The replica of group 7 has learned that its log was lost, and that of group 8 is healthy. */
class LossOfLogTest {
    private final MemberEndpoint local = MemberEndpoint.of(1, FreeUrls.next().toString());

    @TempDir
    Path directory;

    @BeforeEach
    void storeLoss() throws IOException {
        try (MemberStore store = Models.open(directory.resolve("data"))) {
            for (long group : List.of(7L, 8L)) {
                store.importReplica(group, RestoredStates.of(local, List.of(local), 3), OperationCodec.strings());
            }
            SharedStore.Log log = Models.open(store, 7).log();
            log.persistAndFlushLossOfLog("it acknowledged entry 9");
            log.close();
        }
    }

    private CompletableFuture<RaftNode> add(MicroRaftGroups groups, long group, MemberStore store) {
        return groups.add(
                group, store.storage(), raft -> raft.setLocalEndpoint(local).setStateMachine(new NoOpStateMachine()));
    }

    @Test
    @ExpectedErrors("is terminating after a fatal failure")
    void shouldStopOnlyThatGroupAtEveryStartUntilItIsDeleted() throws IOException {
        CompletableFuture<Long> failed = new CompletableFuture<>();
        try (MemberStore store = Models.open(directory.resolve("data"));
                MicroRaftGroups groups = MicroRaftGroups.builder(Models.CLUSTER, local, List.of())
                        .onGroupFailure(failed::complete)
                        .build(OperationCodec.strings())) {
            assertThat(add(groups, 7, store))
                    .failsWithin(Timeouts.LONG)
                    .withThrowableThat()
                    .withMessageContaining("its log was lost: it acknowledged entry 9");
            add(groups, 8, store).join();

            assertThat(failed.join()).isEqualTo(7);
            assertThat(groups.replicate(8, "w", Timeouts.LONG)).succeedsWithin(Timeouts.LONG);
            groups.remove(7).join();
            store.delete(7);
            assertThat(store.groups()).containsExactly(8L);
            assertThat(Models.open(store, 7).log().lossOfLog()).isEmpty();
        }
    }

    @Test
    void shouldFoundNewClusterFromThatStore() throws IOException {
        Path target = directory.resolve("restored");
        ClusterId cluster = MemberStore.restore(directory.resolve("data"), target, local);

        try (MemberStore store = MemberStore.open(target, cluster, local.id());
                MicroRaftGroups groups =
                        MicroRaftGroups.builder(cluster, local, List.of()).build(OperationCodec.strings())) {
            add(groups, 7, store).join();

            assertThat(groups.replicate(7, "w", Timeouts.LONG)).succeedsWithin(Timeouts.LONG);
        }
    }
}
