package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.microraft.fixture.NoOpStateMachine;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.Timeouts;
import io.microraft.RaftConfig;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how the 32 groups of three members affect each other. */
class NeighborsIT {
    private static final List<Long> GROUPS =
            LongStream.rangeClosed(1, 32).boxed().toList();
    private static final RaftConfig CONFIG = RaftConfig.newBuilder()
            .setLeaderElectionTimeoutMillis(500)
            .setLeaderHeartbeatPeriodSecs(1)
            .setLeaderHeartbeatTimeoutSecs(600)
            .build();

    private final List<MemberEndpoint> endpoints = LongStream.rangeClosed(1, 3)
            .mapToObj(id -> MemberEndpoint.of(id, FreeUrls.next().toString()))
            .toList();
    private final List<MicroRaftGroups> members = endpoints.stream()
            .map(local -> MicroRaftGroups.builder(new ClusterId(0xcafe), local, endpoints)
                    .foundWithMajority()
                    .build(OperationCodec.strings()))
            .toList();

    @AfterEach
    void close() {
        members.forEach(MicroRaftGroups::close);
    }

    @Test
    void shouldKeepOtherGroupsRunningWhenTwoBlock() {
        start();
        Semaphore released = new Semaphore(0);
        List<Integer> terms = terms();
        try {
            for (MicroRaftGroups member : members) {
                block(member.node(1).orElseThrow(), released);
                block(member.node(2).orElseThrow(), released);
            }

            for (long group : GROUPS.subList(2, 32)) {
                assertThat(leader(group).replicate("x")).succeedsWithin(Duration.ofSeconds(30));
            }
            assertThat(terms()).isEqualTo(terms);
        } finally {
            released.release(1000);
        }
    }

    @Test
    void shouldSpreadGroupsWhenLeadershipIsTransferred() {
        start();
        moveLeadersToFirstMember();

        members.get(0).transferLeadership().join();

        assertSpreadOverOthers(12);
    }

    private void moveLeadersToFirstMember() {
        for (long group : GROUPS) {
            eventually().ignoreExceptions().until(() -> {
                leader(group).transferLeadership(endpoints.get(0)).join();
                return leader(group).getLocalEndpoint().equals(endpoints.get(0));
            });
        }
        eventually().until(this::isCaughtUp);
    }

    private void assertSpreadOverOthers(int minGroups) {
        Map<RaftEndpoint, Long> led = GROUPS.stream()
                .collect(Collectors.groupingBy(group -> leader(group).getLocalEndpoint(), Collectors.counting()));
        assertThat(led).containsOnlyKeys(endpoints.get(1), endpoints.get(2));
        assertThat(led.values()).allMatch(count -> count >= minGroups);
    }

    @Test
    void shouldSpreadGroupsOfDeadMemberWithoutWaitingForTimeout() {
        start();
        moveLeadersToFirstMember();

        members.get(0).close();

        assertSpreadOverOthers(6);
    }

    @Test
    void shouldServeOtherGroupsWhileStoredOneIsRead() {
        start();
        Semaphore released = new Semaphore(0);
        ReplicaStorage slow = ReplicaStorage.of((cluster, member, group, codec) -> {
            released.acquireUninterruptibly();
            return new SimulatedStore(Runnable::run).open(cluster, member, group, codec);
        });
        CompletableFuture<?> added = CompletableFuture.runAsync(() -> add(0, 99, slow));
        try {
            eventually().until(released::hasQueuedThreads);
            add(1, 99, ReplicaStorage.inMemory());
            add(2, 99, ReplicaStorage.inMemory());
            members.get(1).replicate(99, "x", Timeouts.LONG).join();

            GROUPS.forEach(
                    group -> members.get(0).replicate(group, "x", Timeouts.LONG).join());
            assertThatThrownBy(() -> add(0, 99, ReplicaStorage.inMemory())).hasMessageContaining("already adding it");
        } finally {
            released.release();
        }
        added.join();
        assertThat(members.get(0).query(99, "x", Timeouts.LONG)).succeedsWithin(Timeouts.LONG);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldNotWarnWhetherGroupsAreAddedBeforeOrAfterStart(boolean addsFirst) {
        members.subList(1, 3).forEach(MicroRaftGroups::start);
        try (LogLines log = LogLines.named("dev.rafthttp")) {
            if (!addsFirst) {
                members.get(0).start();
            }
            addGroups();
            if (addsFirst) {
                members.get(0).start();
            }
            eventually().until(this::isCaughtUp);

            // The other members have dialed member 1 before it listened.
            assertThat(log.warnings()).allMatch(warning -> warning.contains("peer 1"));
        }
    }

    private void start() {
        members.forEach(MicroRaftGroups::start);
        addGroups();
        eventually().until(this::isCaughtUp);
    }

    private void addGroups() {
        for (int i = 0; i < 3; i++) {
            for (long group : GROUPS) {
                add(i, group, ReplicaStorage.inMemory());
            }
        }
    }

    private void add(int member, long group, ReplicaStorage storage) {
        members.get(member)
                .add(
                        group,
                        storage,
                        raft -> raft.setConfig(CONFIG)
                                .setLocalEndpoint(endpoints.get(member))
                                .setInitialGroupMembers(List.copyOf(endpoints))
                                .setStateMachine(new NoOpStateMachine()))
                .join();
    }

    /** Blocks the node's thread in a stage of one of its futures, as an application can. */
    private static void block(RaftNode node, Semaphore released) {
        Thread test = Thread.currentThread();
        CompletableFuture<Void> blocked = new CompletableFuture<>();
        eventually().until(() -> {
            node.getReport().thenRun(() -> {
                if (!Thread.currentThread().equals(test) && blocked.complete(null)) {
                    released.acquireUninterruptibly();
                }
            });
            return blocked.isDone();
        });
    }

    private boolean isCaughtUp() {
        return members.stream().allMatch(member -> GROUPS.stream().allMatch(member::isCaughtUp));
    }

    private List<Integer> terms() {
        return GROUPS.stream().map(group -> leader(group).getTerm().getTerm()).toList();
    }

    private RaftNode leader(long group) {
        return eventually()
                .until(
                        () -> members.stream()
                                .flatMap(member -> member.node(group).stream())
                                .filter(node -> node.getLocalEndpoint()
                                        .equals(node.getTerm().getLeaderEndpoint()))
                                .toList(),
                        leaders -> leaders.size() == 1)
                .get(0);
    }

    private static ConditionFactory eventually() {
        return await().atMost(Duration.ofMinutes(1))
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(5))
                .pollInSameThread();
    }
}
