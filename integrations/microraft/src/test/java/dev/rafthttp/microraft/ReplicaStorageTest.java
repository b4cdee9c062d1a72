package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.ClusterId;
import dev.rafthttp.microraft.fixture.FailingStore;
import dev.rafthttp.microraft.fixture.NoOpStateMachine;
import dev.rafthttp.microraft.fixture.RestoredStates;
import dev.rafthttp.testkit.FreeUrls;
import io.microraft.RaftNode;
import io.microraft.RaftNode.RaftNodeBuilder;
import io.microraft.model.log.LogEntry;
import io.microraft.persistence.RestoredRaftState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReplicaStorageTest {
    private static final ClusterId CLUSTER = new ClusterId(0xcafe);

    private final MemberEndpoint local = MemberEndpoint.of(1, FreeUrls.next().toString());
    private final List<MemberEndpoint> members =
            List.of(local, MemberEndpoint.of(2, FreeUrls.next().toString()));
    private final MicroRaftGroups groups =
            MicroRaftGroups.builder(CLUSTER, local, members).build(OperationCodec.strings());
    private final Consumer<RaftNodeBuilder> replica = raft -> raft.setLocalEndpoint(local)
            .setInitialGroupMembers(List.copyOf(members))
            .setStateMachine(new NoOpStateMachine());

    @AfterEach
    void close() {
        groups.close();
    }

    @Test
    void shouldRestoreGroupWithTheOptionsOfItsFirstStart() {
        RaftNode node = groups.add(7, restored(local), replica).join();

        assertThat(node.getTerm().getTerm()).isEqualTo(RestoredStates.TERM);
        assertThat(node.getReport().join().getResult().getLog().getLastLogOrSnapshotIndex())
                .isEqualTo(3);
    }

    @Test
    void shouldRejectStoreAndStateOnMicroRaftsBuilder() {
        List<Consumer<RaftNodeBuilder>> mistakes = List.of(
                raft -> raft.setStateMachine(new NoOpStateMachine()).setStore(new FailingStore()),
                raft -> raft.setRestoredState(RestoredStates.of(local, members, 3)));

        for (ReplicaStorage storage : List.of(ReplicaStorage.inMemory(), empty(), restored(local))) {
            for (Consumer<RaftNodeBuilder> mistake : mistakes) {
                assertThatIllegalArgumentException()
                        .isThrownBy(() -> groups.add(7, storage, replica.andThen(mistake)))
                        .withMessageContaining("ReplicaStorage.durable");
                assertThatIllegalArgumentException()
                        .isThrownBy(() -> member(storage, mistake))
                        .withMessageContaining("ReplicaStorage.durable");
            }
        }
        assertThat(groups.groups()).isEmpty();
    }

    @Test
    void shouldRejectStateMachineWithoutOperationForNewTerm() {
        WordList without = new WordList() {
            @Override
            public Object getNewTermOperation() {
                return null;
            }
        };

        assertThatIllegalArgumentException()
                .isThrownBy(() -> MicroRaftMember.builder(CLUSTER, local, members)
                        .build(without, OperationCodec.strings(), empty()))
                .withMessageContaining("getNewTermOperation() returned null");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> groups.add(7, empty(), replica.andThen(raft -> raft.setStateMachine(without))))
                .withMessageContaining("getNewTermOperation() returned null");
    }

    @Test
    void shouldNotStartNodeBehindItsMember() {
        try (MicroRaftMember member = member(ReplicaStorage.inMemory(), raft -> {})) {
            assertThatThrownBy(member.node()::start)
                    .isInstanceOf(UnsupportedOperationException.class)
                    .hasMessageContaining("its member does that");
        }
    }

    @Test
    void shouldRejectStateOfAnotherReplica() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> member(restored(members.get(1)), raft -> {}))
                .withMessage("cannot start replica 1: the restored state belongs to replica 2");
    }

    @ParameterizedTest
    @CsvSource({"0, entry 2 in place of entry 1", "2, entry 4 in place of entry 3"})
    void shouldRejectRestoredLogWithGap(int missing, String cause) {
        RestoredRaftState whole = RestoredStates.of(local, members, 5);
        List<LogEntry> entries = new ArrayList<>(whole.getLogEntries());
        entries.remove(missing);
        RestoredRaftState state = new RestoredRaftState(
                whole.getLocalEndpointPersistentState(),
                whole.getInitialGroupMembers(),
                whole.getTermPersistentState(),
                null,
                entries);
        ReplicaStorage storage = ReplicaStorage.durable(new FailingStore(), Optional.of(state));

        assertThatIllegalArgumentException()
                .isThrownBy(() -> member(storage, raft -> {}))
                .withMessageContaining(cause);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> groups.add(7, storage, replica))
                .withMessageContaining(cause);
    }

    @Test
    void shouldRejectDurableStorageWhenReplicaHasStartedWithIt() {
        ReplicaStorage ofGroup = empty();
        groups.add(7, ofGroup, replica).join();
        groups.remove(7).join();
        ReplicaStorage ofMember = empty();
        try (MicroRaftMember member = member(ofMember, raft -> {})) {
            member.start();
        }

        assertThatIllegalStateException()
                .isThrownBy(() -> groups.add(7, ofGroup, replica))
                .withMessageContaining("read the store again");
        assertThatIllegalStateException()
                .isThrownBy(() -> member(ofMember, raft -> {}))
                .withMessageContaining("read the store again");
    }

    private MicroRaftMember member(ReplicaStorage storage, Consumer<RaftNodeBuilder> options) {
        return MicroRaftMember.builder(CLUSTER, local, members)
                .raft(options)
                .build(new NoOpStateMachine(), OperationCodec.strings(), storage);
    }

    private static ReplicaStorage empty() {
        return ReplicaStorage.durable(new FailingStore(), Optional.empty());
    }

    private ReplicaStorage restored(MemberEndpoint owner) {
        return ReplicaStorage.durable(new FailingStore(), Optional.of(RestoredStates.of(owner, members, 3)));
    }
}
