package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.microraft.fixture.NoOpStateMachine;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.LogLines;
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
            .setLeaderHeartbeatTimeoutSecs(60)
            .build();

    private final List<MemberEndpoint> endpoints = LongStream.rangeClosed(1, 3)
            .mapToObj(id -> MemberEndpoint.of(id, FreeUrls.next().toString()))
            .toList();
    private final List<MicroRaftGroups> members = endpoints.stream()
            .map(local -> MicroRaftGroups.builder(new ClusterId(0xcafe), local, endpoints)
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
    @ExpectedErrors("no leadership transfer state")
    void shouldSpreadGroupsWhenLeadershipIsTransferred() {
        start();
        for (long group : GROUPS) {
            eventually().ignoreExceptions().until(() -> {
                leader(group).transferLeadership(endpoints.get(0)).join();
                return leader(group).getLocalEndpoint().equals(endpoints.get(0));
            });
        }
        eventually().until(this::isCaughtUp);

        members.get(0).transferLeadership().join();

        Map<RaftEndpoint, Long> led = GROUPS.stream()
                .collect(Collectors.groupingBy(group -> leader(group).getLocalEndpoint(), Collectors.counting()));
        assertThat(led).containsOnlyKeys(endpoints.get(1), endpoints.get(2));
        assertThat(led.values()).allMatch(count -> count >= 12);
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
            MemberEndpoint local = endpoints.get(i);
            for (long group : GROUPS) {
                members.get(i)
                        .add(
                                group,
                                ReplicaStorage.inMemory(),
                                raft -> raft.setConfig(CONFIG)
                                        .setLocalEndpoint(local)
                                        .setInitialGroupMembers(List.copyOf(endpoints))
                                        .setStateMachine(new NoOpStateMachine()))
                        .join();
            }
        }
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
