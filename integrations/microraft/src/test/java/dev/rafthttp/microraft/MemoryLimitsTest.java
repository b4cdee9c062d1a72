package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.microraft.SimulatedCluster.Member;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import io.microraft.MembershipChangeMode;
import io.microraft.Ordered;
import io.microraft.QueryPolicy;
import io.microraft.exception.CannotReplicateException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Gives each member a heap of 8 MiB, so that its log has 1 MiB, and its pending operations and its windows less. */
class MemoryLimitsTest extends Simulation {
    private static final String VALUE = "v".repeat(10_000);

    private final List<Long> snapshots = new ArrayList<>();
    private int stateChunks = 1;

    @BeforeEach
    void useSmallHeap() {
        cluster.options = builder -> builder.options().heapBytes = 8 << 20;
        cluster.stateMachines = id -> new WordList() {
            @Override
            public Object runOperation(long index, Object value) {
                applied = index;
                return 0;
            }

            @Override
            public void takeSnapshot(long index, Consumer<Object> chunks) {
                if (cluster.member(id).leads()) {
                    snapshots.add(index);
                }
                Collections.nCopies(stateChunks, VALUE).forEach(chunks);
            }
        };
    }

    @ParameterizedTest
    @CsvSource({"1, 104", "300, 300"})
    void shouldTakeSnapshotWhenLogExceedsBothItsPartAndLastSnapshot(int chunks, int interval) {
        stateChunks = chunks;

        cluster.start().writeAll(VALUE, 1100);

        assertThat(snapshots).hasSizeGreaterThan(3);
        assertThat(snapshots.get(3) - snapshots.get(2)).isBetween(interval - 2L, interval + 2L);
        assertThat(cluster.followers()).allMatch(follower -> follower.store.snapshotIndex() > 900);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldNotKeepLogForFollowerBeyondBudget(boolean isReported) {
        Member leader = cluster.start();
        Member follower = cluster.followers().get(0);
        cluster.losing = SimulatedCluster.touching(follower);
        if (isReported) {
            leader.reportDown(follower);
        }
        leader.writeAll(VALUE, 300);

        cluster.losing = message -> false;

        assertThat(cluster.await(follower.node().waitFor(301, SimulatedCluster.TIMEOUT)))
                .isCompleted();
        assertThat(follower.state.installs).isOne();
    }

    @Test
    void shouldRefuseWritesBeyondPendingLimitUntilQuorumReturns() {
        Member leader = cluster.start();
        cluster.losing = message -> true;

        List<CompletableFuture<Ordered<Object>>> writes = IntStream.range(0, 100)
                .mapToObj(i -> leader.node().replicate(VALUE))
                .toList();

        assertThat(writes.subList(0, 51)).noneMatch(CompletableFuture::isDone);
        assertThat(writes.subList(51, 100))
                .allSatisfy(write -> assertThat(failureOf(write)).isInstanceOf(CannotReplicateException.class));
        assertThat(failureOf(leader.write(VALUE))).isInstanceOf(CannotReplicateException.class);
        CompletableFuture<?> change =
                leader.node().changeMembership(MemberEndpoint.of(4), MembershipChangeMode.ADD_LEARNER, 0);
        cluster.start(4);
        cluster.runFor(Duration.ofMillis(1));
        cluster.losing = message -> false;
        assertThat(cluster.await(change)).isCompleted();
        assertThat(cluster.await(leader.write(VALUE))).isCompleted();
    }

    @Test
    void shouldHoldMemoryOfAppendedWriteWhenItsCallTimesOut() {
        Member leader = cluster.start();
        cluster.losing = message -> true;

        for (int i = 0; i < 100; i++) {
            cluster.await(leader.member.replicate(VALUE, Duration.ofMillis(1)));
        }

        assertThat(cluster.await(leader.node().getReport())
                        .join()
                        .getResult()
                        .getLog()
                        .getLastLogOrSnapshotIndex())
                .isLessThan(55);
    }

    @Test
    void shouldAdmitOneOperationOfAnySizeAtATime() {
        Member leader = cluster.start();
        String huge = "v".repeat(3 << 20);

        assertThat(cluster.await(leader.node()
                        .replicate(huge)
                        .thenCompose(done -> leader.node().replicate(huge))))
                .isCompleted();
        assertThat(cluster.await(cluster.followers().get(0).write(huge).thenCompose(done -> leader.write(huge))))
                .isCompleted();
    }

    @Test
    void shouldApplyBackpressureToEntriesOnlyWhenNodeIsBlocked() {
        Member leader = cluster.start();
        Member follower = cluster.followers().get(0);
        Message heartbeat = cluster.sent(MessageType.MsgHeartbeat).stream()
                .filter(SimulatedCluster.touching(follower))
                .findAny()
                .orElseThrow();
        cluster.await(leader.write("v".repeat(300_000)));
        Message append = cluster.sent(MessageType.MsgApp).stream()
                .filter(SimulatedCluster.touching(follower))
                .reduce((first, last) -> last)
                .orElseThrow();
        cluster.runFor(Duration.ofMillis(1));
        follower.setBlocked(true);

        assertThat(cluster.deliver(append)).isCompleted();
        CompletionStage<Void> second = cluster.deliver(append);
        assertThat(cluster.deliver(heartbeat)).isCompleted();

        cluster.runFor(Duration.ofSeconds(1));
        assertThat(second).isNotDone();
        follower.setBlocked(false);
        assertThat(cluster.await(second.toCompletableFuture())).isCompleted();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldAdmitOversizedWriteBesideSmallOnes(boolean isAtLeader) {
        Member leader = cluster.start();
        Member member = isAtLeader ? leader : cluster.followers().get(0);
        List<CompletableFuture<?>> writes =
                List.of(leader.write("w"), member.write("w"), member.write("v".repeat(1 << 20)));

        assertThat(writes).allSatisfy(write -> assertThat(cluster.await(write)).isCompleted());
        assertThat(cluster.sent(MessageType.MsgProp))
                .filteredOn(request -> request.getSerializedSize() > 1 << 20)
                .hasSize(isAtLeader ? 0 : 1);
    }

    @Test
    void shouldBackOffWithOnlyTheLargeWriteWhenLeaderRefusesIt() {
        Member leader = cluster.start();
        Member follower = cluster.followers().get(0);
        cluster.losing = message -> message.getType() == MessageType.MsgApp;
        leader.write("v".repeat(1 << 20));
        CompletableFuture<?> large = follower.write("v".repeat(3 << 20));
        cluster.runFor(Duration.ofMillis(1));
        follower.write("small");
        cluster.runFor(Duration.ofMillis(1));
        assertThat(cluster.sent(MessageType.MsgProp)).hasSize(2);

        cluster.runFor(Duration.ofMillis(900));

        assertThat(cluster.sent(MessageType.MsgProp)).hasSize(4);
        cluster.losing = message -> false;
        assertThat(cluster.await(large)).isCompleted();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldLimitNumberOfWaitingQueries(boolean isLocal) {
        Member alone = cluster.start(1);

        assertThat(IntStream.range(0, 1000)
                        .mapToObj(i -> isLocal
                                ? alone.node()
                                        .query(
                                                "?",
                                                QueryPolicy.EVENTUAL_CONSISTENCY,
                                                Optional.of(9L),
                                                Optional.of(SimulatedCluster.TIMEOUT))
                                : alone.read())
                        .filter(query -> !query.isDone()))
                .hasSize(256);
    }
}
