package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.microraft.fixture.FailingStore;
import dev.rafthttp.microraft.fixture.NoOpStateMachine;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.Stubs;
import dev.rafthttp.testkit.Timeouts;
import dev.rafthttp.testkit.Undeclared;
import io.microraft.RaftConfig;
import io.microraft.RaftNode;
import io.microraft.RaftNode.RaftNodeBuilder;
import io.microraft.RaftNodeStatus;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.persistence.NopRaftStore;
import io.microraft.persistence.RaftStore;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests members whose store, codec or listeners throw, block, close the member or exit. */
@ExpectedErrors({"is terminating after a fatal failure", "thrown by the test"})
class ApplicationFailureIT {
    private static final ClusterId CLUSTER = new ClusterId(0xcafe);
    private static final RaftConfig CONFIG = RaftConfig.newBuilder()
            .setLeaderElectionTimeoutMillis(500)
            .setLeaderHeartbeatPeriodSecs(1)
            .setLeaderHeartbeatTimeoutSecs(5)
            .setCommitCountToTakeSnapshot(10)
            .build();
    private static final int EXIT_STATUS = 7;

    private final MemberEndpoint one = endpoint(1);
    private final List<AutoCloseable> running = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Void> released = new CompletableFuture<>();

    /** The methods whose next call throws. */
    private final Set<String> faulty = ConcurrentHashMap.newKeySet();

    @AfterEach
    void close() throws Exception {
        released.complete(null);
        for (AutoCloseable member : running) {
            member.close();
        }
        await().until(() -> Thread.getAllStackTraces().keySet().stream()
                .noneMatch(thread -> thread.getName().startsWith("microraft-")));
    }

    @Test
    void shouldReplicateWhenEachMethodThrowsUndeclaredExceptionOnce() {
        faulty.addAll(List.of("write", "read", "readChunk", "memberOf", "handle"));
        List<MemberEndpoint> all = List.of(one, endpoint(2), endpoint(3));
        List<MicroRaftGroups> members = all.stream()
                .map(local -> MicroRaftGroups.builder(CLUSTER, local, all)
                        .foundWithMajority()
                        .memberOfReplica(
                                id -> id == local.id().value() ? local.id() : enter("memberOf", new MemberId(id)))
                        .unknownGroups((groups, envelope) ->
                                enter("handle", groups).add(7, ReplicaStorage.inMemory(), node(local, all)))
                        .build(new FaultyCodec()))
                .toList();
        running.addAll(members);
        members.get(0).add(7, ReplicaStorage.inMemory(), node(one, all));
        members.subList(0, 2).forEach(MicroRaftGroups::start);
        for (int i = 0; i < 30; i++) {
            await().ignoreExceptions()
                    .until(() -> members.stream()
                            .flatMap(member -> member.node(7).stream())
                            .anyMatch(node -> node.replicate("x")
                                    .handle((done, failure) -> failure == null)
                                    .join()));
        }

        // The log has been compacted, so the third member needs a snapshot.
        members.get(2).start();

        await().until(() -> members.get(2).node(7).isPresent());
        assertThat(members.get(2).node(7).orElseThrow().waitFor(30, Timeouts.LONG))
                .succeedsWithin(Timeouts.LONG);
        assertThat(faulty).isEmpty();
    }

    @Test
    void shouldTerminateNodeWhenLinkThrowsUndeclaredExceptions() {
        faulty.addAll(List.of("send", "close"));
        CompletableFuture<Message> sent = new CompletableFuture<>();
        MicroRaftMember member = MicroRaftMember.builder(CLUSTER, one, List.of(one, endpoint(2)))
                .raft(raft -> raft.setConfig(CONFIG))
                .link(callback -> new PeerLink() {
                    @Override
                    public void start() {}

                    @Override
                    public void send(Message message) {
                        enter("send", sent).complete(message);
                    }

                    @Override
                    public void close() {
                        enter("close", this);
                    }
                })
                .build(new NoOpStateMachine(), OperationCodec.strings(), ReplicaStorage.inMemory());
        running.add(member);
        member.start();

        assertThat(sent).succeedsWithin(Timeouts.LONG);
        assertThatThrownBy(member::close).isInstanceOf(SQLException.class);
        assertThat(member.node().getStatus()).isEqualTo(RaftNodeStatus.TERMINATED);
    }

    @Test
    void shouldReportFailureWhenListenersOfMemberThrowUndeclaredExceptions() {
        faulty.addAll(List.of("reportListener", "onFailure"));
        FailingStore store = new FailingStore();
        MicroRaftMember member = member(
                one,
                store,
                builder -> builder.reportListener(report -> enter("reportListener", report))
                        .onFailure(cause -> enter("onFailure", cause)));
        running.add(member);
        member.start();
        await().ignoreExceptions().until(() -> member.node().replicate("x").join() != null);

        store.fail();
        member.node().replicate("y");

        await().until(faulty::isEmpty);
        member.close();
        assertThat(member.node().getStatus()).isEqualTo(RaftNodeStatus.TERMINATED);
    }

    @Test
    void shouldCloseLinkWhenOptionsThrowUndeclaredException() {
        faulty.add("raft");
        AtomicBoolean isClosed = new AtomicBoolean();
        MicroRaftMember.Builder builder = MicroRaftMember.builder(CLUSTER, one, List.of(one))
                .raft(raft -> enter("raft", raft))
                .link(callback -> Stubs.of(PeerLink.class, (method, arguments) -> isClosed.getAndSet(true)));

        assertThatThrownBy(() ->
                        builder.build(new NoOpStateMachine(), OperationCodec.strings(), ReplicaStorage.inMemory()))
                .isInstanceOf(SQLException.class);

        assertThat(isClosed).isTrue();
    }

    @Test
    void shouldCallListenersOneAtTimeWhenTheyThrowOrClose() {
        faulty.add("onGroupFailure");
        Set<Thread> callers = ConcurrentHashMap.newKeySet();
        CompletableFuture<MicroRaftGroups> built = new CompletableFuture<>();
        CompletableFuture<Void> closed = new CompletableFuture<>();
        MicroRaftGroups groups = MicroRaftGroups.builder(CLUSTER, one, List.of(one))
                .threads(2)
                .onGroupFailure(group -> {
                    callers.add(Thread.currentThread());
                    released.join();
                    enter("onGroupFailure", built).join().close();
                    closed.complete(null);
                })
                .build(OperationCodec.strings());
        built.complete(groups);
        running.add(groups);
        FailingStore store = new FailingStore();
        store.fail();
        for (long group : List.of(7L, 8L)) {
            assertThat(groups.add(group, ReplicaStorage.durable(store, Optional.empty()), node(one, List.of(one))))
                    .failsWithin(Timeouts.LONG);
        }

        try (LogLines log = LogLines.of(MemberThreads.class)) {
            released.complete(null);

            assertThat(closed).succeedsWithin(Timeouts.LONG);
            assertThat(log.warnings()).isEmpty();
        }
        assertThat(callers).hasSize(1);
    }

    @Test
    void shouldTerminateNodeWhenClosedDuringItsStart() {
        CompletableFuture<Void> starting = new CompletableFuture<>();
        RaftStore store = new NopRaftStore() {
            @Override
            public void persistAndFlushInitialGroupMembers(RaftGroupMembersView members) {
                starting.complete(null);
                released.join();
            }
        };
        MicroRaftMember member = member(one, store, builder -> {});
        running.add(member);
        inThread(member::start);
        assertThat(starting).succeedsWithin(Timeouts.LONG);
        Thread closer = new Thread(member::close);
        closer.start();
        await().until(() -> Stream.of(closer.getStackTrace())
                .anyMatch(frame -> frame.getClassName().equals(MemberThreads.class.getName())));

        released.complete(null);

        await().until(() -> !closer.isAlive());
        assertThat(member.node().getStatus()).isEqualTo(RaftNodeStatus.TERMINATED);
    }

    @Test
    void shouldExitWhenListenerExitsAndShutdownHookCloses() {
        Command.Result result = Jvm.main(
                        List.of(), ExitsOnFailure.class, List.of(FreeUrls.next().toString()))
                .timeout(Duration.ofMinutes(1))
                .run();

        assertThat(result.status()).isEqualTo(EXIT_STATUS);
        assertThat(result.output()).doesNotContain("timed out");
    }

    /** The application of {@link #shouldExitWhenListenerExitsAndShutdownHookCloses}. */
    static final class ExitsOnFailure {
        public static void main(String[] arguments) {
            MemberEndpoint local = MemberEndpoint.of(1, arguments[0]);
            FailingStore store = new FailingStore();
            MicroRaftMember member =
                    member(local, store, builder -> builder.onFailure(cause -> System.exit(EXIT_STATUS)));
            Runtime.getRuntime().addShutdownHook(new Thread(member::close));
            member.start();
            store.fail();
            member.node().replicate("x");
        }
    }

    /** Both kinds of members wait at the same time, because each takes 30 s. */
    @Test
    void shouldWarnAndNotInterruptWhenStoreBlocksClose() {
        BlockingStore ofMember = new BlockingStore();
        BlockingStore ofGroup = new BlockingStore();
        CompletableFuture<Void> inPlacement = new CompletableFuture<>();
        MicroRaftMember member = member(one, ofMember, builder -> {});
        MemberEndpoint two = endpoint(2);
        MicroRaftGroups groups = MicroRaftGroups.builder(CLUSTER, two, List.of(two))
                .memberOfReplica(id -> {
                    if (id != 2 && inPlacement.complete(null)) {
                        released.join();
                    }
                    return two.id();
                })
                .build(OperationCodec.strings());
        running.addAll(List.of(member, groups));
        member.start();
        groups.start();
        RaftNode replica = groups.add(7, ReplicaStorage.durable(ofGroup, Optional.empty()), node(two, List.of(two)))
                .join();
        member.node().replicate(BlockingStore.BLOCKS);
        replica.replicate(BlockingStore.BLOCKS);
        CompletableFuture<Void> added =
                inThread(() -> groups.add(8, ReplicaStorage.inMemory(), node(one, List.of(one))));
        assertThat(CompletableFuture.allOf(ofMember.blocked, ofGroup.blocked, inPlacement))
                .succeedsWithin(Timeouts.LONG);

        try (LogLines log = LogLines.of(MemberThreads.class)) {
            assertThat(CompletableFuture.allOf(inThread(member::close), inThread(groups::close)))
                    .succeedsWithin(Duration.ofMinutes(2));
            assertThat(log.warnings()).hasSize(2).allMatch(line -> line.contains("store may still be in use"));
        }

        released.complete(null);
        await().until(() ->
                Stream.of(member.node(), replica).allMatch(node -> node.getStatus() == RaftNodeStatus.TERMINATED));
        assertThat(List.of(ofMember, ofGroup)).noneMatch(store -> store.wasInterrupted);
        assertThat(added).failsWithin(Timeouts.LONG).withThrowableThat().withMessageContaining("is closed");
    }

    private static CompletableFuture<Void> inThread(Runnable task) {
        return CompletableFuture.runAsync(task, work -> new Thread(work).start());
    }

    private <T> T enter(String method, T result) {
        if (faulty.remove(method)) {
            Undeclared.raise(new SQLException("thrown by the test in " + method));
        }
        return result;
    }

    private static MemberEndpoint endpoint(long id) {
        return MemberEndpoint.of(id, FreeUrls.next().toString());
    }

    private static MicroRaftMember member(
            MemberEndpoint local, RaftStore store, Consumer<MicroRaftMember.Builder> options) {
        MicroRaftMember.Builder builder = MicroRaftMember.builder(CLUSTER, local, List.of(local));
        options.accept(builder);
        return builder.build(
                new NoOpStateMachine(), OperationCodec.strings(), ReplicaStorage.durable(store, Optional.empty()));
    }

    private static Consumer<RaftNodeBuilder> node(MemberEndpoint local, List<MemberEndpoint> members) {
        return raft -> raft.setConfig(CONFIG)
                .setLocalEndpoint(local)
                .setInitialGroupMembers(new ArrayList<>(members))
                .setStateMachine(new NoOpStateMachine());
    }

    private final class BlockingStore extends NopRaftStore {
        static final String BLOCKS = "blocks";

        final CompletableFuture<Void> blocked = new CompletableFuture<>();
        volatile boolean wasInterrupted;

        @Override
        public void persistLogEntries(List<LogEntry> entries) {
            if (entries.get(0).getOperation().equals(BLOCKS)) {
                blocked.complete(null);
                released.join();
                wasInterrupted = Thread.interrupted();
            }
        }
    }

    private final class FaultyCodec implements OperationCodec {
        private final OperationCodec strings = OperationCodec.strings();

        @Override
        public ByteString write(Object operation) {
            return enter("write", strings).write(operation);
        }

        @Override
        public Object read(ByteString operation) throws IOException {
            return enter("read", strings).read(operation);
        }

        @Override
        public ByteString writeChunk(Object chunk) {
            return enter("writeChunk", strings).writeChunk(chunk);
        }

        @Override
        public Object readChunk(ByteString chunk) throws IOException {
            return enter("readChunk", strings).readChunk(chunk);
        }
    }
}
