package dev.rafthttp.microraft;

import static io.microraft.MembershipChangeMode.ADD_LEARNER;
import static io.microraft.MembershipChangeMode.ADD_OR_PROMOTE_TO_FOLLOWER;
import static io.microraft.MembershipChangeMode.REMOVE_MEMBER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.InstanceOfAssertFactories.THROWABLE;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.PeerStatus.Encoding;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.microraft.fixture.FailingStore;
import dev.rafthttp.microraft.fixture.Leaders;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.transport.JettyRaftTransport;
import io.microraft.MembershipChangeMode;
import io.microraft.Ordered;
import io.microraft.QueryPolicy;
import io.microraft.RaftConfig;
import io.microraft.RaftNode;
import io.microraft.RaftNodeStatus;
import io.microraft.model.RaftModelFactory;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.log.SnapshotEntry;
import io.microraft.model.persistence.RaftEndpointPersistentState;
import io.microraft.model.persistence.RaftTermPersistentState;
import io.microraft.persistence.NopRaftStore;
import io.microraft.persistence.RestoredRaftState;
import io.microraft.statemachine.StateMachine;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests membership changes over real sockets. The tests never add or remove peers explicitly. */
class MicroRaftMemberIT {
    private static final ClusterId CLUSTER = new ClusterId(0xcafe);
    private static final RaftModelFactory MODELS = new DefaultRaftModelFactory();
    private static final RaftpbMapping MAPPING = new RaftpbMapping(CLUSTER, MODELS, OperationCodec.strings());
    private static final RaftConfig CONFIG = RaftConfig.newBuilder()
            .setLeaderElectionTimeoutMillis(500)
            .setLeaderHeartbeatPeriodSecs(1)
            .setLeaderHeartbeatTimeoutSecs(2)
            .setCommitCountToTakeSnapshot(50)
            .build();

    private final List<MemberEndpoint> endpoints = LongStream.rangeClosed(1, 5)
            .mapToObj(id -> MemberEndpoint.of(id, FreeUrls.next().toString()))
            .toList();
    private final Map<Integer, MicroRaftMember> running = new TreeMap<>();
    private final Map<Integer, Store> stores = new HashMap<>();
    private final List<RaftTransportException> failures = new CopyOnWriteArrayList<>();
    private volatile List<Object> snapshotChunks = List.of("state");
    private volatile List<Object> installedChunks = List.of();

    @AfterEach
    void close() {
        running.values().forEach(MicroRaftMember::close);
    }

    @Test
    @ExpectedErrors("was removed from the cluster")
    void shouldUpdatePeersWhenMembershipChanges() throws IOException {
        start(1, 2, 3, 4);
        change(endpoint(4), ADD_LEARNER);
        assertAllConnected();

        change(MemberEndpoint.of(4), ADD_OR_PROMOTE_TO_FOLLOWER);
        lead(4);
        assertAllConnected();

        remove(1);
        assertAllConnected();

        remove(4);
        assertAllConnected();
    }

    /**
     * Member 3 is down while the future leader joins the group, and member 5 starts without knowing about that leader.
     */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldCatchUpWhenLeaderIsUnknown(boolean bySnapshot) throws IOException {
        start(1, 2, 3, 4);
        assertReplicatedTo(3);
        stop(3);
        change(endpoint(4), ADD_LEARNER);
        change(endpoint(4), ADD_OR_PROMOTE_TO_FOLLOWER);
        lead(4);
        for (int i = 0; bySnapshot && i < 60; i++) {
            onLeader(leader -> leader.replicate("x"));
        }

        start(3, 5);
        change(endpoint(5), ADD_LEARNER);

        assertAllConnected();
        for (int id : List.of(3, 5)) {
            assertThat(node(id).getReport().join().getResult().getLog().getInstallSnapshotCount() > 0)
                    .isEqualTo(bySnapshot);
        }
    }

    @Test
    void shouldKeepVerifiedUrlOfLeaderWhenLogHasItsFormerOne() throws IOException {
        start(1, 2, 3, 4);
        change(MemberEndpoint.of(4, FreeUrls.next().toString()), ADD_LEARNER);
        for (int id : List.of(1, 2, 3)) {
            JettyRaftTransport transport = member(id).transport();
            eventually().until(() -> transport.status().peers().size() == 3);
            transport.updatePeer(endpoint(4).id(), endpoint(4).urls());
        }
        change(MemberEndpoint.of(4), ADD_OR_PROMOTE_TO_FOLLOWER);
        lead(4);

        start(5);
        change(endpoint(5), ADD_LEARNER);
        assertReplicatedTo(5);

        assertThat(member(5).transport().status().peers())
                .extracting(PeerStatus::urls)
                .contains(endpoint(4).urls());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldRestorePeersFromStoreAfterRestart(boolean fromSnapshot) throws IOException {
        start(1, 2, 3, 4);
        change(endpoint(4), ADD_LEARNER);
        assertReplicatedTo(3);
        if (fromSnapshot) {
            node(3).takeSnapshot().join();
        }
        List.of(1, 2, 3, 4).forEach(this::stop);

        start(3);

        assertThat(member(3).transport().status().peers())
                .extracting(PeerStatus::urls)
                .containsExactlyInAnyOrder(
                        endpoint(1).urls(), endpoint(2).urls(), endpoint(4).urls());
    }

    @Test
    void shouldInstallSnapshotWhenChunksExceedMessageSizeLimit() throws IOException {
        snapshotChunks = IntStream.range(0, 10)
                .<Object>mapToObj(i -> Integer.toString(i).repeat(i == 5 ? 1 : 600_000))
                .toList();
        start(1, 2, 3);
        assertReplicatedTo(3);
        stop(3);
        for (int i = 0; i < 60; i++) {
            onLeader(leader -> leader.replicate("x"));
        }

        start(3);

        assertReplicatedTo(3);
        assertThat(installedChunks.equals(snapshotChunks))
                .as("installed chunks match the snapshot")
                .isTrue();
    }

    @Test
    void shouldSendCompactFramesAfterLinearizableReadsAndLeaderChange() throws IOException {
        start(1, 2, 3);
        for (int leader : List.of(1, 2)) {
            lead(leader);
            onLeader(MicroRaftMemberIT::read);
            long compactBefore = frames(leader, Encoding::compactFrames);
            long fullBefore = frames(leader, Encoding::fullFrames);

            for (int i = 0; i < 40; i++) {
                onLeader(node -> node.replicate("x"));
            }

            assertThat(frames(leader, Encoding::compactFrames) - compactBefore)
                    .isGreaterThan(4 * (frames(leader, Encoding::fullFrames) - fullBefore))
                    .isPositive();
        }
    }

    private static CompletableFuture<Ordered<Object>> read(RaftNode leader) {
        return leader.query("read", QueryPolicy.LINEARIZABLE, Optional.empty(), Optional.empty());
    }

    private long frames(int id, ToLongFunction<Encoding> count) {
        return member(id).transport().status().peers().stream()
                .flatMap(peer -> peer.lanes().values().stream())
                .map(PeerStatus.LaneStatus::encoding)
                .mapToLong(count)
                .sum();
    }

    @Test
    void shouldListenAndStoreUploadsWhereConfigured(@TempDir Path directory) {
        URI other = FreeUrls.next();
        running.put(
                1,
                MicroRaftMember.builder(CLUSTER, endpoint(1), endpoints)
                        .listen(other.getHost(), other.getPort())
                        .uploadDirectory(directory.resolve("uploads"))
                        .build(new Stateless(), OperationCodec.strings(), ReplicaStorage.inMemory()));

        member(1).start();

        assertThat(member(1).transport().urls()).containsExactly(other);
        assertThat(member(1).isConnected()).isTrue();
        stop(1);
        assertThat(directory.resolve("uploads")).isDirectory();
    }

    @Test
    void shouldReachMemberWhoseNameDoesNotResolveWhileThereIsLeader() throws IOException {
        int port = endpoint(4).urls().get(0).getPort();
        MemberEndpoint named = MemberEndpoint.of(4, "http://four.invalid:" + port);
        start(1, 2, 3);
        change(named, ADD_LEARNER);

        running.put(
                4,
                MicroRaftMember.builder(CLUSTER, named, endpoints.subList(0, 3))
                        .listen("127.0.0.1", port)
                        .raft(raft -> raft.setConfig(CONFIG))
                        .build(new Stateless(), OperationCodec.strings(), ReplicaStorage.inMemory()));
        member(4).start();

        assertReplicatedTo(4);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    @ExpectedErrors("is terminating after a fatal failure")
    void shouldReportFailureWhenStoreOfLeaderOrFollowerFails(int leader) throws IOException {
        FailingStore store = new FailingStore();
        running.put(
                3,
                MicroRaftMember.builder(CLUSTER, endpoint(3), endpoints.subList(0, 3))
                        .raft(raft -> raft.setConfig(CONFIG))
                        .onFailure(failures::add)
                        .build(
                                new Stateless(),
                                OperationCodec.strings(),
                                ReplicaStorage.durable(store, Optional.empty())));
        member(3).start();
        start(1, 2);
        lead(leader);

        store.fail();
        eventually().until(() -> {
            node(leader).replicate("x");
            return !failures.isEmpty();
        });

        assertThat(node(3).getStatus()).isEqualTo(RaftNodeStatus.TERMINATED);
        assertThat(member(3).transferLeadership()).isCompleted();
        stop(3);
        assertThat(failures)
                .singleElement(THROWABLE)
                .isInstanceOf(NodeFailedException.class)
                .hasMessageContaining("member 3");
        assertReplicatedTo(2);
    }

    @Test
    void shouldReportNoFailureWhenClosed() throws IOException {
        start(1);

        stop(1);

        assertThat(failures).isEmpty();
    }

    @Test
    void shouldRejectEndpointWithMissingOrInvalidUrl() {
        assertThatThrownBy(() -> MicroRaftMember.builder(CLUSTER, endpoint(1), List.of(MemberEndpoint.of(2)))
                        .build(new Stateless(), OperationCodec.strings(), ReplicaStorage.inMemory()))
                .hasMessage("missing endpoint URL for member 2");
        assertThatThrownBy(() -> MemberEndpoint.of(4, "http://host")).hasMessageContaining("missing port");
    }

    @Test
    void shouldRejectTransportOptionsWhenMemberUsesSidecar() {
        MicroRaftMember.Builder builder = MicroRaftMember.builder(CLUSTER, endpoint(1), endpoints)
                .transport(transport -> transport.maxMessageBytes(512 << 10))
                .sidecar(FreeUrls.next());

        assertThatThrownBy(() -> builder.build(new Stateless(), OperationCodec.strings(), ReplicaStorage.inMemory()))
                .hasMessageContainingAll("cannot be combined with a sidecar", "its dashboard at http://");
    }

    private MemberEndpoint endpoint(int id) {
        return endpoints.get(id - 1);
    }

    @Test
    @ExpectedErrors("is terminating after a fatal failure")
    void shouldCatchUpAfterRestartUnlessLogWasLost() throws IOException {
        start(1, 2, 3);
        lead(1);
        stop(3);
        assertReplicatedTo(2);
        start(3);
        eventually().until(() -> running.values().stream().allMatch(MicroRaftMember::isCaughtUp));

        // Repeat if there was an election, because a new leader refills the member.
        eventually().until(() -> {
            if (member(3).isCaughtUp()) {
                lead(1);
                assertReplicatedTo(3);
                stop(3);
                stores.remove(3);
                start(3);
            }
            return node(3).getStatus() == RaftNodeStatus.TERMINATED;
        });
    }

    private MicroRaftMember member(int id) {
        return Objects.requireNonNull(running.get(id));
    }

    private RaftNode node(int id) {
        return member(id).node();
    }

    private void start(int... ids) throws IOException {
        for (int id : ids) {
            Store store = stores.computeIfAbsent(id, none -> new Store());
            MicroRaftMember.Builder builder = MicroRaftMember.builder(CLUSTER, endpoint(id), endpoints.subList(0, 3))
                    .transport(transport -> transport.maxMessageBytes(512 << 10))
                    .raft(raft -> raft.setConfig(CONFIG))
                    .onFailure(failures::add);
            ReplicaStorage storage = ReplicaStorage.durable(store, store.restore());
            running.put(id, builder.build(new Stateless(), OperationCodec.strings(), storage));
            member(id).start();
        }
    }

    private void stop(int id) {
        member(id).close();
        running.remove(id);
    }

    private static ConditionFactory eventually() {
        return await().atMost(Duration.ofMinutes(1))
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(20))
                .pollInSameThread();
    }

    /** Invokes the call on the current leader, and retries until the call succeeds. */
    private <T> T onLeader(Function<RaftNode, CompletableFuture<T>> call) {
        return eventually()
                .ignoreException(CompletionException.class)
                .until(
                        () -> running.values().stream()
                                .map(MicroRaftMember::node)
                                .filter(node -> node.getLocalEndpoint()
                                        .equals(node.getTerm().getLeaderEndpoint()))
                                .findAny()
                                .map(leader -> call.apply(leader).join()),
                        Optional::isPresent)
                .orElseThrow();
    }

    private void change(MemberEndpoint member, MembershipChangeMode mode) {
        onLeader(leader -> Leaders.change(leader, member, mode));
    }

    private void lead(int id) {
        assertReplicatedTo(id);
        eventually().until(() -> {
            onLeader(leader -> leader.transferLeadership(endpoint(id)));
            return endpoint(id).equals(node(id).getTerm().getLeaderEndpoint());
        });
    }

    /** Removes a member and waits for it to terminate on its own. */
    private void remove(int id) {
        change(MemberEndpoint.of(id), REMOVE_MEMBER);
        eventually().until(() -> node(id).getStatus() == RaftNodeStatus.TERMINATED);
        stop(id);
    }

    private void assertReplicatedTo(int id) {
        long index = onLeader(leader -> leader.replicate("x")).getCommitIndex();
        node(id).waitFor(index, Duration.ofMinutes(1)).join();
    }

    /** Asserts that every member applies a new entry and has exactly the other members as active peers. */
    private void assertAllConnected() {
        running.forEach((id, member) -> {
            assertReplicatedTo(id);
            List<MemberId> others = running.keySet().stream()
                    .filter(other -> !other.equals(id))
                    .map(other -> endpoint(other).id())
                    .toList();
            eventually().untilAsserted(() -> {
                assertThat(member.transport().status().peers())
                        .noneMatch(PeerStatus::remote)
                        .extracting(PeerStatus::id)
                        .containsExactlyInAnyOrderElementsOf(others);
                assertThat(member.transport().activePeers()).isEqualTo(others.size());
            });
        });
    }

    private final class Stateless implements StateMachine {
        @Override
        public Object runOperation(long commitIndex, Object operation) {
            return operation;
        }

        @Override
        public void takeSnapshot(long commitIndex, Consumer<Object> chunks) {
            snapshotChunks.forEach(chunks);
        }

        @Override
        public void installSnapshot(long commitIndex, List<Object> chunks) {
            installedChunks = List.copyOf(chunks);
        }

        @Override
        public Object getNewTermOperation() {
            return "";
        }
    }

    /**
     * An in-memory store that serializes entries and member lists with {@code RaftpbMapping}, as a persistent store
     * would.
     */
    private static final class Store extends NopRaftStore {
        private final NavigableMap<Long, Entry> entries = new TreeMap<>();
        private ByteString initialMembers = ByteString.EMPTY;
        private ByteString snapshotMembers = ByteString.EMPTY;
        private RaftTermPersistentState term =
                MODELS.createRaftTermPersistentStateBuilder().build();
        private @Nullable RaftEndpointPersistentState endpoint;
        private @Nullable SnapshotChunk chunk;

        Optional<RestoredRaftState> restore() throws IOException {
            if (endpoint == null) {
                return Optional.empty();
            }
            SnapshotEntry snapshot = chunk == null
                    ? null
                    : MODELS.createSnapshotEntryBuilder()
                            .setIndex(chunk.getIndex())
                            .setTerm(chunk.getTerm())
                            .setSnapshotChunks(List.of(chunk))
                            .setGroupMembersView(MAPPING.readMembers(snapshotMembers))
                            .build();
            List<LogEntry> log = new ArrayList<>();
            for (Entry entry : entries.tailMap(snapshot == null ? 0 : snapshot.getIndex(), false)
                    .values()) {
                log.add(MAPPING.read(entry));
            }
            return Optional.of(
                    new RestoredRaftState(endpoint, MAPPING.readMembers(initialMembers), term, snapshot, log));
        }

        @Override
        public void persistAndFlushLocalEndpoint(RaftEndpointPersistentState state) {
            endpoint = state;
        }

        @Override
        public void persistAndFlushInitialGroupMembers(RaftGroupMembersView members) {
            initialMembers = MAPPING.writeMembers(members);
        }

        @Override
        public void persistAndFlushTerm(RaftTermPersistentState state) {
            term = state;
        }

        @Override
        public void persistLogEntries(List<LogEntry> appended) {
            appended.forEach(entry -> entries.put(entry.getIndex(), MAPPING.write(entry)));
        }

        @Override
        public void persistSnapshotChunk(SnapshotChunk only) {
            chunk = only;
            snapshotMembers = MAPPING.writeMembers(only.getGroupMembersView());
        }

        @Override
        public void truncateLogEntriesFrom(long index) {
            entries.tailMap(index, true).clear();
        }
    }
}
