package dev.rafthttp.system.clients;

import static io.microraft.MembershipChangeMode.ADD_LEARNER;
import static io.microraft.MembershipChangeMode.ADD_OR_PROMOTE_TO_FOLLOWER;
import static io.microraft.MembershipChangeMode.REMOVE_MEMBER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.extension.Extension;
import dev.rafthttp.microraft.MemberEndpoint;
import dev.rafthttp.microraft.MicroRaftGroups;
import dev.rafthttp.microraft.MicroRaftMember;
import dev.rafthttp.microraft.OperationCodec;
import dev.rafthttp.microraft.RaftpbMapping;
import dev.rafthttp.microraft.ReplicaStorage;
import dev.rafthttp.microraft.fixture.Leaders;
import dev.rafthttp.nemesis.FaultTesting;
import dev.rafthttp.safety.SafetyChecker;
import dev.rafthttp.safety.SafetyProperty;
import dev.rafthttp.safety.SafetyViolation;
import dev.rafthttp.sidecar.Sidecar;
import dev.rafthttp.sidecar.SidecarOptions;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecarclient.WrongSidecarException;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.FreeUrls;
import io.microraft.MembershipChangeMode;
import io.microraft.RaftConfig;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.RaftNodeStatus;
import io.microraft.model.RaftModelFactory;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.message.RaftMessage;
import io.microraft.statemachine.StateMachine;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests MicroRaft clusters that mix the library and sidecars: members with an even ID embed the transport. The sidecars
 * start without peers, so they learn all of them from their nodes.
 */
class MicroRaftSidecarIT extends SidecarFixture {
    private static final RaftConfig CONFIG = RaftConfig.newBuilder()
            .setLeaderElectionTimeoutMillis(500)
            .setLeaderHeartbeatPeriodSecs(1)
            .setLeaderHeartbeatTimeoutSecs(5)
            .setCommitCountToTakeSnapshot(10)
            .build();
    private static final int MAX_MESSAGE_BYTES = 1 << 20;
    private static final List<Object> CHUNKS = List.of("small", "x".repeat(3 * MAX_MESSAGE_BYTES));

    private final List<MemberEndpoint> endpoints = LongStream.rangeClosed(1, 3)
            .mapToObj(id -> MemberEndpoint.of(id, FreeUrls.next().toString()))
            .toList();
    private final Map<Integer, Sidecar> sidecars = new HashMap<>();
    private final Map<Integer, URI> addresses = new HashMap<>();
    private final Map<Integer, RaftNode> nodes = new HashMap<>();
    private final Map<Integer, Chunks> machines = new HashMap<>();
    private final List<RaftTransportException> failures = new CopyOnWriteArrayList<>();

    @Test
    @ExpectedErrors({"rejected member", "was removed from the cluster"})
    void shouldFollowMembershipAndInstallLargeChunksInBothDirections() {
        start(1, 1);
        takeSnapshot();

        // From a sidecar to the library.
        start(2, 1);
        change(2, ADD_LEARNER);
        awaitSnapshot(2);
        awaitLearners(1, "[\"2\"]");
        change(2, ADD_OR_PROMOTE_TO_FOLLOWER);
        awaitLearners(1, "[]");

        // From the library to a sidecar that does not know the leader.
        lead(2);
        change(1, REMOVE_MEMBER);
        awaitTerminated(1);
        start(3, 1);
        change(3, ADD_LEARNER);
        awaitSnapshot(3);
        awaitLearners(3, "[\"3\"]");

        // A leader behind a sidecar notifies a removed follower.
        change(3, ADD_OR_PROMOTE_TO_FOLLOWER);
        lead(3);
        failures.clear();
        change(2, REMOVE_MEMBER);
        awaitTerminated(2);
        eventually().untilAsserted(() -> assertThat(failures).hasAtLeastOneElementOfType(RemovedMemberException.class));
    }

    @Test
    void shouldTransferLeadershipWhenSidecarDrains() {
        // Only a transfer can replace the leader within the test's timeout.
        RaftConfig patient =
                RaftConfig.newBuilder().setLeaderHeartbeatTimeoutSecs(600).build();
        start(1, 2, patient);
        start(2, 2, patient);
        lead(1);
        onLeader(leader -> leader.replicate("x"));

        get(sidecars, 1).drain();

        eventually().until(() -> isLeader(get(nodes, 2)));
    }

    @Test
    void shouldInstallLargeChunksWhenGroupsUseSidecars() {
        List<MicroRaftGroups> members = new ArrayList<>();
        for (int id = 1; id <= 3; id++) {
            MicroRaftGroups.Builder builder = MicroRaftGroups.builder(Sidecars.CLUSTER, endpoint(id), List.of());
            if (id != 2) {
                builder.sidecar(startSidecar(id));
            }
            MicroRaftGroups groups = builder.build(OperationCodec.strings());
            running.add(0, groups);
            members.add(groups);
            endpoints.subList(0, 3).forEach(groups::addPeer);
            groups.start();
        }

        for (int id = 1; id <= 3; id++) {
            machines.put(id, new Chunks());
            MemberEndpoint local = endpoint(id);
            StateMachine machine = get(machines, id);
            Consumer<RaftNode.RaftNodeBuilder> replica = raft -> raft.setConfig(CONFIG)
                    .setLocalEndpoint(local)
                    .setInitialGroupMembers(List.of(endpoint(1)))
                    .setStateMachine(machine);
            nodes.put(
                    id,
                    members.get(id - 1)
                            .add(7, ReplicaStorage.inMemory(), replica)
                            .join());
            if (id == 1) {
                takeSnapshot();
            } else {
                change(id, ADD_LEARNER);
                awaitSnapshot(id);
                change(id, ADD_OR_PROMOTE_TO_FOLLOWER);
            }
        }
        eventually().until(() -> members.stream().allMatch(MicroRaftGroups::isConnected));
        lead(1);
        eventually().until(() -> {
            members.get(0).transferLeadership().join();
            return !isLeader(get(nodes, 1));
        });
    }

    @Test
    @ExpectedErrors("rejected member")
    void shouldReportFailureWhenGroupsUseSidecarOfAnotherMember() {
        MicroRaftGroups groups = MicroRaftGroups.builder(Sidecars.CLUSTER, endpoint(3), List.of())
                .sidecar(startSidecar(1))
                .onFailure(failures::add)
                .build(OperationCodec.strings());
        running.add(0, groups);

        groups.start();

        eventually()
                .untilAsserted(() -> assertThat(failures).singleElement().isInstanceOf(WrongSidecarException.class));
        assertThat(groups.isConnected()).isFalse();
    }

    @Test
    @Tag("nodes")
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void shouldSurviveEachFaultOnEachMessageType() throws Exception {
        for (int id = 1; id <= 3; id++) {
            // MicroRaft varies an election timeout by only 100 ms. With equal timeouts and vote requests that are
            // delayed for longer than that, two candidates can split the vote for minutes.
            RaftConfig config = RaftConfig.newBuilder()
                    .setLeaderElectionTimeoutMillis(600 + 400L * id)
                    .setLeaderHeartbeatPeriodSecs(1)
                    .setLeaderHeartbeatTimeoutSecs(2)
                    .setCommitCountToTakeSnapshot(10)
                    .build();
            start(id, 3, config, true);
        }

        new FaultMatrix(new SidecarCluster(), List.of("MsgProp", "MsgHeartbeatResp")).run();
    }

    @Test
    void shouldRevealDoubleVoteToSafetyChecker() {
        RaftModelFactory models = new DefaultRaftModelFactory();
        SafetyChecker checker = new SafetyChecker(1, violation -> {});
        RaftpbMapping mapping = new RaftpbMapping("group", models, OperationCodec.strings());
        RaftMessage vote = models.createVoteResponseBuilder()
                .setGroupId("group")
                .setSender(endpoint(1))
                .setTerm(5)
                .setGranted(true)
                .build();

        checker.saw(mapping.write(endpoint(2), vote), 0);
        checker.saw(mapping.write(endpoint(3), vote), 0);

        assertThat(checker.report().violations())
                .extracting(SafetyViolation::property)
                .containsExactly(SafetyProperty.SINGLE_VOTE);
    }

    @Test
    void shouldReplicateWhenMemberIsBuiltWithSidecar() {
        MemberEndpoint local = endpoint(1);
        List<MemberEndpoint> founders = List.of(local);
        URI address = startSidecar(1);
        StateMachine stateMachine = new Chunks();
        MicroRaftMember member = MicroRaftMember.builder(new ClusterId(0xcafe), local, founders)
                .sidecar(address)
                .build(stateMachine, OperationCodec.strings(), ReplicaStorage.inMemory());
        member.start();
        running.add(0, member);
        nodes.put(1, member.node());
        assertThatIllegalStateException().isThrownBy(member::start);

        start(2, 1);
        change(2, ADD_LEARNER);

        assertThat(get(nodes, 2).waitFor(1, AWAIT_TIMEOUT)).succeedsWithin(AWAIT_TIMEOUT);
        assertThat(member.isConnected()).isTrue();
    }

    private void start(int id, int founders) {
        start(id, founders, CONFIG);
    }

    private void start(int id, int founders, RaftConfig config) {
        start(id, founders, config, id % 2 == 1);
    }

    private void start(int id, int founders, RaftConfig config, boolean hasSidecar) {
        machines.put(id, new Chunks());
        MicroRaftMember.Builder builder = MicroRaftMember.builder(
                        new ClusterId(0xcafe), endpoint(id), endpoints.subList(0, founders))
                .raft(raft -> raft.setConfig(config))
                .onFailure(failures::add);
        if (hasSidecar) {
            builder.sidecar(startSidecar(id));
        }
        MicroRaftMember member = builder.build(get(machines, id), OperationCodec.strings(), ReplicaStorage.inMemory());
        running.add(0, member);
        nodes.put(id, member.node());
        member.start();
    }

    private URI startSidecar(int id) {
        URI address = FreeUrls.next();
        SidecarOptions defaults = optionsOfA();
        SidecarOptions options = new SidecarOptions(
                Sidecars.cluster(endpoint(id).id(), endpoint(id).urls().get(0), List.of()),
                defaults.transport().with(transport -> transport.maxMessageBytes(MAX_MESSAGE_BYTES)),
                new ApiSettings(address, Optional.empty(), Optional.empty()),
                directory.resolve("snapshots-" + id),
                defaults.snapshotQuota(),
                Duration.ofMinutes(1));
        Instruments instruments = Instruments.of(Optional.of(options.member()));
        Extension testing = new FaultTesting(instruments, true, true, any -> {}).extension();
        sidecars.put(id, start(options, instruments.with(testing)));
        addresses.put(id, address);
        return address;
    }

    private MemberEndpoint endpoint(int id) {
        return endpoints.get(id - 1);
    }

    private static <T> T get(Map<Integer, T> values, int id) {
        return Objects.requireNonNull(values.get(id));
    }

    private static ConditionFactory eventually() {
        return await().atMost(AWAIT_TIMEOUT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(20))
                .pollInSameThread();
    }

    private static boolean isLeader(RaftNode node) {
        return node.getLocalEndpoint().equals(node.getTerm().getLeaderEndpoint());
    }

    /** Invokes the call on the current leader, and retries until the call succeeds. */
    private void onLeader(Function<RaftNode, CompletableFuture<?>> call) {
        eventually().ignoreException(CompletionException.class).until(() -> {
            Optional<RaftNode> leader = nodes.values().stream()
                    .filter(node -> node.getStatus() != RaftNodeStatus.TERMINATED && isLeader(node))
                    .findAny();
            leader.map(call).ifPresent(CompletableFuture::join);
            return leader.isPresent();
        });
    }

    private void takeSnapshot() {
        for (int i = 0; i < 25; i++) {
            onLeader(leader -> leader.replicate("x"));
        }
    }

    private void change(int id, MembershipChangeMode mode) {
        onLeader(leader -> Leaders.change(leader, endpoint(id), mode));
    }

    private void lead(int id) {
        eventually().until(() -> {
            onLeader(leader -> leader.transferLeadership(endpoint(id)));
            return isLeader(get(nodes, id));
        });
    }

    private void awaitSnapshot(int id) {
        eventually().until(() -> get(machines, id).installed.equals(CHUNKS));
    }

    private void awaitTerminated(int id) {
        eventually().until(() -> get(nodes, id).getStatus() == RaftNodeStatus.TERMINATED);
    }

    private void awaitLearners(int id, String expected) {
        URI status = get(addresses, id).resolve("/v1/status");
        eventually()
                .untilAsserted(
                        () -> assertThat(json(get(status)).get("learners")).hasToString(expected));
    }

    private final class SidecarCluster implements FaultMatrix.Cluster {
        @Override
        public URI sidecar(int member) {
            return get(addresses, member);
        }

        @Override
        public int leaderOf(int member) {
            RaftEndpoint leader = get(nodes, member).getTerm().getLeaderEndpoint();
            return leader == null ? 0 : endpoints.indexOf(leader) + 1;
        }

        /** MicroRaft does not forward proposals. */
        @Override
        public boolean write(int member) {
            int leader = leaderOf(member);
            return leader != 0 && succeeds(get(nodes, leader).replicate("x"));
        }

        @Override
        public void forceSnapshot(int leader) {
            takeSnapshot();
        }

        @Override
        public void transfer(int leader, int successor) {
            succeeds(get(nodes, leader).transferLeadership(endpoint(successor)));
        }

        @Override
        public long applied(int member) {
            return get(nodes, member).getReport().join().getCommitIndex();
        }

        private boolean succeeds(CompletableFuture<?> call) {
            return call.handle((result, failure) -> failure == null)
                    .completeOnTimeout(false, 5, TimeUnit.SECONDS)
                    .join();
        }
    }

    /** A state machine whose snapshot is always {@link #CHUNKS}. */
    private static final class Chunks implements StateMachine {
        private volatile List<Object> installed = List.of();

        @Override
        public Object runOperation(long commitIndex, Object operation) {
            return operation;
        }

        @Override
        public void takeSnapshot(long commitIndex, Consumer<Object> chunks) {
            CHUNKS.forEach(chunks);
        }

        @Override
        public void installSnapshot(long commitIndex, List<Object> chunks) {
            installed = List.copyOf(chunks);
        }

        @Override
        public Object getNewTermOperation() {
            return "";
        }
    }
}
