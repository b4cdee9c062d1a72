package dev.rafthttp.microraft;

import static io.microraft.MembershipChangeMode.ADD_LEARNER;
import static io.microraft.MembershipChangeMode.ADD_OR_PROMOTE_TO_FOLLOWER;
import static io.microraft.MembershipChangeMode.REMOVE_MEMBER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.PeerStatus.Encoding;
import dev.rafthttp.microraft.fixture.FailingStore;
import dev.rafthttp.microraft.fixture.Leaders;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.LogLines;
import io.microraft.MembershipChangeMode;
import io.microraft.RaftConfig;
import io.microraft.RaftNode;
import io.microraft.RaftNode.RaftNodeBuilder;
import io.microraft.RaftNodeStatus;
import io.microraft.statemachine.StateMachine;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests three members over real sockets. The last hex digit of a replica ID is its member ID. */
class MicroRaftGroupsIT {
    private static final RaftConfig CONFIG = RaftConfig.newBuilder()
            .setLeaderElectionTimeoutMillis(500)
            .setLeaderHeartbeatPeriodSecs(1)
            .setLeaderHeartbeatTimeoutSecs(5)
            .setCommitCountToTakeSnapshot(10)
            .build();

    private final List<MemberEndpoint> endpoints = LongStream.rangeClosed(1, 3)
            .mapToObj(id -> MemberEndpoint.of(id, FreeUrls.next().toString()))
            .toList();
    private final Map<Replica, Register> registers = new ConcurrentHashMap<>();
    private final List<MicroRaftGroups> members = new ArrayList<>();
    private final List<Object> failures = new CopyOnWriteArrayList<>();
    private volatile MicroRaftGroups.UnknownGroupHandler unknownGroups = (groups, envelope) -> {};

    private record Replica(long group, long id) {}

    @BeforeEach
    void start() {
        endpoints.forEach(local -> members.add(build(local)));
        members.forEach(MicroRaftGroups::start);
    }

    private MicroRaftGroups build(MemberEndpoint local) {
        return MicroRaftGroups.builder(new ClusterId(0xcafe), local, endpoints)
                .foundWithMajority()
                .memberOfReplica(replica -> new MemberId(replica & 0xf))
                .unknownGroups((groups, envelope) -> unknownGroups.handle(groups, envelope))
                .onFailure(failures::add)
                .onGroupFailure(
                        group -> failures.add(new Replica(group, local.id().value())))
                .threads(2)
                .build(OperationCodec.strings());
    }

    @AfterEach
    void close() {
        members.forEach(MicroRaftGroups::close);
    }

    @Test
    void shouldIsolateGroupsWhenGroupsAreAddedAndRemoved() {
        LongStream.rangeClosed(1, 50).forEach(group -> createGroup(group, 0x11, 0x12, 0x13));
        LongStream.rangeClosed(1, 50).forEach(group -> write(group, "first of " + group));

        LongStream.rangeClosed(1, 25)
                .forEach(group -> members.forEach(member -> member.remove(group).join()));
        LongStream.rangeClosed(51, 75).forEach(group -> createGroup(group, 0x11, 0x12, 0x13));
        LongStream.rangeClosed(51, 75).forEach(group -> write(group, "first of " + group));

        for (long replica = 0x11; replica <= 0x13; replica++) {
            assertThat(member(replica).groups())
                    .containsExactlyInAnyOrderElementsOf(
                            LongStream.rangeClosed(26, 75).boxed().toList());
            for (long group = 26; group <= 75; group++) {
                awaitValue(group, replica, "first of " + group);
            }
        }
        assertThat(threads()).as("a pool of two and a timer for each member").isEqualTo(9);
        close();
        eventually().until(() -> threads() == 0);
    }

    @Test
    @ExpectedErrors("is terminating after a fatal failure")
    void shouldEndAndReportOnlyOneGroupWhenItsStoreFails() {
        FailingStore store = new FailingStore();
        member(1)
                .add(7, ReplicaStorage.durable(store, Optional.empty()), node(7, 1, 1, 2, 3))
                .join();
        member(2).add(7, ReplicaStorage.inMemory(), node(7, 2, 1, 2, 3)).join();
        member(3).add(7, ReplicaStorage.inMemory(), node(7, 3, 1, 2, 3)).join();
        createGroup(9, 1, 2, 3);

        store.fail();
        write(7, "lost by member 1");
        eventually().until(() -> !failures.isEmpty());

        write(9, "unaffected");
        awaitValue(9, 1, "unaffected");
        close();
        assertThat(failures).containsExactly(new Replica(7, 1));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @ExpectedErrors("is terminating after a fatal failure")
    void shouldKeepFailedReplicaKnownUntilItIsRemoved(boolean failsToStart) {
        Set<Long> unknown = ConcurrentHashMap.newKeySet();
        unknownGroups = (groups, envelope) -> {
            if (groups.equals(member(1))) {
                unknown.add(envelope.group());
            }
        };
        FailingStore store = new FailingStore();
        if (failsToStart) {
            store.fail();
        }
        CompletableFuture<RaftNode> started =
                member(1).add(7, ReplicaStorage.durable(store, Optional.empty()), node(7, 1, 1, 2, 3));
        assertThat(started.handle((node, failure) -> failure != null).join()).isEqualTo(failsToStart);
        store.fail();
        eventually().until(() -> {
            member(2).transport().send(heartbeat(7, 2, 1, 5));
            return !failures.isEmpty();
        });

        try (LogLines log = LogLines.named("io.microraft")) {
            // The heartbeats arrive in order, so the one for group 8 shows that the other has been handled.
            eventually().until(() -> {
                member(2).transport().sendAll(List.of(heartbeat(7, 2, 1, 5), heartbeat(8, 2, 1, 5)));
                return unknown.contains(8L);
            });
            assertThat(log.warnings()).isEmpty();
        }
        assertThat(unknown).containsExactly(8L);
        assertThat(member(1).groups()).containsExactly(7L);
        assertThat(failures).containsExactly(new Replica(7, 1));

        member(1).remove(7).join();
        eventually().until(() -> {
            member(2).transport().send(heartbeat(7, 2, 1, 5));
            return unknown.contains(7L);
        });
    }

    @Test
    @ExpectedErrors("is terminating after a fatal failure")
    void shouldReplaceFailedReplicaWhenItIsAddedAgain() {
        FailingStore store = new FailingStore();
        RaftNode failed = member(1)
                .add(7, ReplicaStorage.durable(store, Optional.empty()), node(7, 1, 1))
                .join();
        store.fail();
        failed.replicate("fails");
        eventually().until(() -> !failures.isEmpty());

        createGroup(7, 1);

        write(7, "succeeds");
        awaitValue(7, 1, "succeeds");
    }

    @Test
    void shouldApplyTransportOptionsAndChangePeers(@TempDir Path directory) {
        URI other = FreeUrls.next();
        MicroRaftGroups fourth = MicroRaftGroups.builder(
                        new ClusterId(0xcafe),
                        MemberEndpoint.of(4, FreeUrls.next().toString()),
                        List.of(endpoints.get(0)))
                .listen(other.getHost(), other.getPort())
                .uploadDirectory(directory.resolve("uploads"))
                .transport(transport -> transport.snapshotRate(1 << 20))
                .build(OperationCodec.strings());
        members.add(fourth);
        fourth.start();

        fourth.addPeer(endpoints.get(1));
        fourth.forgetPeer(endpoints.get(0).id());

        assertThat(fourth.transport().urls()).containsExactly(other);
        assertThat(fourth.transport().snapshotRate()).isEqualTo(1 << 20);
        assertThat(directory.resolve("uploads")).isDirectory();
        assertThat(fourth.transport().status().peers())
                .extracting(PeerStatus::id)
                .containsExactly(new MemberId(2));
    }

    @Test
    void shouldSendCompactFramesWhenGroupsTakeTurns() {
        LongStream.rangeClosed(1, 5).forEach(group -> createGroup(group, 0x11, 0x12, 0x13));

        for (int round = 0; round < 30; round++) {
            LongStream.rangeClosed(1, 5).forEach(group -> write(group, "x"));
        }

        List<Encoding> lanes = members.stream()
                .flatMap(member -> member.transport().status().peers().stream())
                .flatMap(peer -> peer.lanes().values().stream())
                .map(PeerStatus.LaneStatus::encoding)
                .toList();
        assertThat(lanes.stream().mapToLong(Encoding::compactFrames).sum())
                .isGreaterThan(
                        2 * lanes.stream().mapToLong(Encoding::fullFrames).sum());
    }

    /**
     * The large value forces a snapshot upload. The two groups' snapshots usually have the same term and index, so the
     * test also checks that the uploads are not mixed up.
     */
    @ParameterizedTest
    @ValueSource(ints = {1, 600_000})
    void shouldInstallSnapshotOnReplicaCreatedOnDemand(int bytes) {
        for (long group = 1; group <= 2; group++) {
            createGroup(group, 0x11, 0x12);
            write(group, Long.toString(group).repeat(bytes));
            for (int i = 0; i < 20; i++) {
                write(group, "");
            }
        }
        unknownGroups = (groups, envelope) -> {
            groups.add(
                    envelope.group(),
                    ReplicaStorage.inMemory(),
                    node(envelope.group(), envelope.message().getTo(), 0x11, 0x12));
        };

        change(1, 0x13, ADD_LEARNER);
        change(2, 0x13, ADD_LEARNER);

        for (long group = 1; group <= 2; group++) {
            awaitValue(group, 0x13, Long.toString(group).repeat(bytes));
            assertThat(register(group, 0x13).isFromSnapshot).isTrue();
        }
    }

    @Test
    void shouldReplicateToRecreatedReplicaWithNewId() {
        createGroup(1, 0x11, 0x12, 0x13);
        write(1, "before");
        long leader =
                onLeader(1, node -> CompletableFuture.completedFuture(MemberEndpoint.idOf(node.getLocalEndpoint())));
        change(1, leader, REMOVE_MEMBER);
        member(leader).remove(1).join();

        long successor = leader + 0x10;
        member(successor)
                .add(1, ReplicaStorage.inMemory(), node(1, successor, 0x11, 0x12, 0x13))
                .join();
        change(1, successor, ADD_LEARNER);

        awaitValue(1, successor, "before");
    }

    @Test
    void shouldCatchUpWhenLeaderJoinedWhileMemberWasDown() {
        member(3).close();
        member(1)
                .add(1, ReplicaStorage.inMemory(), node(1, 0x11, 0x11, 0x12, 0x13))
                .join();
        member(2)
                .add(1, ReplicaStorage.inMemory(), node(1, 0x12, 0x11, 0x12, 0x13))
                .join();
        MemberEndpoint fourth = MemberEndpoint.of(4, FreeUrls.next().toString());
        members.add(build(fourth));
        member(4).start();
        member(1).addPeer(fourth);
        member(2).addPeer(fourth);
        RaftNode added = member(4)
                .add(1, ReplicaStorage.inMemory(), node(1, 0x14, 0x11, 0x12, 0x13))
                .join();
        write(1, "before");
        change(1, 0x14, ADD_LEARNER);
        change(1, 0x14, ADD_OR_PROMOTE_TO_FOLLOWER);
        eventually().until(() -> {
            onLeader(1, leader -> leader.transferLeadership(added.getLocalEndpoint()));
            return added.getLocalEndpoint().equals(added.getTerm().getLeaderEndpoint());
        });
        write(1, "missed");

        members.set(2, build(endpoints.get(2)));
        member(3)
                .add(1, ReplicaStorage.inMemory(), node(1, 0x13, 0x11, 0x12, 0x13))
                .join();
        member(3).start();

        awaitValue(1, 0x13, "missed");
        // Only three of the four voters remain, so the write cannot commit unless member 3 acknowledges it.
        member(1).close();
        write(1, "after");
        assertThat(added.getTerm().getLeaderEndpoint()).isEqualTo(added.getLocalEndpoint());
    }

    @Test
    void shouldUseMemberIdAsReplicaIdByDefault() {
        MemberEndpoint local = MemberEndpoint.of(0x44, FreeUrls.next().toString());
        List<MemberEndpoint> members = List.of(local);
        Register stateMachine = new Register();
        MicroRaftGroups groups =
                MicroRaftGroups.builder(new ClusterId(0xcafe), local, members).build(OperationCodec.strings());
        groups.start();
        ReplicaStorage storage = ReplicaStorage.durable(new FailingStore(), Optional.empty());
        RaftNode seven = groups.add(
                        7,
                        storage,
                        raft -> raft.setLocalEndpoint(local)
                                .setInitialGroupMembers(List.copyOf(members))
                                .setStateMachine(stateMachine))
                .join();
        try (groups) {
            eventually().until(() -> local.equals(seven.getTerm().getLeaderEndpoint()));

            seven.replicate("hello").join();

            assertThat(stateMachine.value).isEqualTo("hello");
        }
    }

    @Test
    void shouldRemoveTerminatedReplica() {
        createGroup(1, 0x11);

        member(1).node(1).orElseThrow().terminate().join();

        eventually().until(() -> member(1).groups().isEmpty());
    }

    @Test
    void shouldIgnoreMessagesWithMismatchedReplicaIds() {
        RaftNode node = member(1)
                .add(1, ReplicaStorage.inMemory(), node(1, 0x21, 0x21, 0x12, 0x13))
                .join();
        eventually().until(() -> member(2).transport().activePeers() == 2);

        // The first two heartbeats are misaddressed and must be ignored. The heartbeats arrive in order, so if the node
        // accepted either of them, it would reject the third as stale.
        eventually().until(() -> {
            member(2)
                    .transport()
                    .sendAll(List.of(
                            heartbeat(1, 0x13, 0x21, 9), heartbeat(1, 0x12, 0x11, 8), heartbeat(1, 0x12, 0x21, 7)));
            return node.getTerm().getTerm() > 0;
        });

        assertThat(node.getTerm().getTerm()).isEqualTo(7);
    }

    @Test
    void shouldRejectInvalidGroupAdditions() {
        createGroup(1, 0x11);

        assertThatThrownBy(() -> createGroup(0, 0x11)).hasMessageContaining("group ID 0 is reserved");
        assertThatThrownBy(() -> createGroup(1, 0x21))
                .hasMessage("cannot add group 1: member 1 already hosts a replica of this group");
        assertThatThrownBy(() -> member(1)
                        .add(2, ReplicaStorage.inMemory(), node(2, 0x12, 0x12))
                        .join())
                .hasMessage("replica 12 of group 2 belongs to member 2, not to local member 1");
        close();
        assertThatThrownBy(() -> createGroup(2, 0x11)).hasMessage("cannot add group 2: member 1 is closed");
    }

    private static Envelope heartbeat(long group, long from, long to, long term) {
        Message.Builder message = Message.newBuilder().setType(MessageType.MsgHeartbeat);
        return new Envelope(
                new MemberId(1),
                group,
                message.setFrom(from).setTo(to).setTerm(term).build());
    }

    private static long threads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().startsWith("microraft-"))
                .count();
    }

    private MicroRaftGroups member(long replica) {
        return members.get((int) (replica & 0xf) - 1);
    }

    private Register register(long group, long replica) {
        return registers.computeIfAbsent(new Replica(group, replica), key -> new Register());
    }

    private Consumer<RaftNodeBuilder> node(long group, long replica, long... founders) {
        return raft -> raft.setConfig(CONFIG)
                .setLocalEndpoint(MemberEndpoint.of(replica))
                .setInitialGroupMembers(
                        MemberEndpoint.of(LongStream.of(founders).boxed().toList()))
                .setStateMachine(register(group, replica));
    }

    private void createGroup(long group, long... replicas) {
        for (long replica : replicas) {
            member(replica)
                    .add(group, ReplicaStorage.inMemory(), node(group, replica, replicas))
                    .join();
        }
    }

    private static ConditionFactory eventually() {
        return await().atMost(Duration.ofMinutes(1))
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(20))
                .pollInSameThread();
    }

    /** Invokes the call on the current leader, and retries until the call succeeds. */
    private <T> T onLeader(long group, Function<RaftNode, CompletableFuture<T>> call) {
        return eventually()
                .ignoreException(CompletionException.class)
                .until(
                        () -> members.stream()
                                .flatMap(member -> member.node(group).stream())
                                .filter(node -> !RaftNodeStatus.isTerminal(node.getStatus()))
                                .filter(node -> node.getLocalEndpoint()
                                        .equals(node.getTerm().getLeaderEndpoint()))
                                .findAny()
                                .map(leader -> call.apply(leader).join()),
                        Optional::isPresent)
                .orElseThrow();
    }

    private void write(long group, String value) {
        onLeader(group, leader -> leader.replicate(value));
    }

    private void change(long group, long replica, MembershipChangeMode mode) {
        onLeader(group, leader -> Leaders.change(leader, MemberEndpoint.of(replica), mode));
    }

    private void awaitValue(long group, long replica, String value) {
        eventually().until(() -> register(group, replica).value.equals(value));
    }

    /** A state machine that stores the last non-empty operation. */
    private static final class Register implements StateMachine {
        private volatile String value = "";
        private volatile boolean isFromSnapshot;

        @Override
        public Object runOperation(long commitIndex, Object operation) {
            if (!operation.equals("")) {
                value = (String) operation;
            }
            return operation;
        }

        @Override
        public void takeSnapshot(long commitIndex, Consumer<Object> chunks) {
            chunks.accept(value);
        }

        @Override
        public void installSnapshot(long commitIndex, List<Object> chunks) {
            isFromSnapshot = true;
            value = (String) chunks.get(0);
        }

        @Override
        public Object getNewTermOperation() {
            return "";
        }
    }
}
