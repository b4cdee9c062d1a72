package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.microraft.SimulatedCluster.Member;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import io.microraft.MembershipChangeMode;
import io.microraft.Ordered;
import io.microraft.RaftConfig;
import io.microraft.exception.CannotReplicateException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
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
    void shouldFinishTransferWhenNewSnapshotsAreTakenMeanwhile() {
        snapshotEvery(20);
        stateChunks = 200;
        Member leader = cluster.start();
        long id = cluster.followers().get(0).id;
        cluster.member(id).kill();
        leader.writeAll("w", 50);

        Member returning = cluster.start(id);
        leader.writeAll("w", 600);

        assertThat(returning.member.isCaughtUp()).isTrue();
        assertThat(returning.state.installs).isOne();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldCatchUpWhenEachRoundTripWritesMoreThanOneChunk(boolean tracksRequests) {
        cluster.config = RaftConfig.newBuilder()
                .setTransferSnapshotsFromFollowersEnabled(tracksRequests)
                .build();
        stateChunks = 100;
        Member returning = startFollowerThatNeedsSnapshot(5_000);
        Member leader = leading();

        for (int round = 0; round < 300 && !returning.member.isCaughtUp(); round++) {
            cluster.await(CompletableFuture.allOf(leader.write(VALUE), leader.write(VALUE), leader.write(VALUE)))
                    .join();
        }

        assertThat(returning.member.isCaughtUp()).isTrue();
        assertThat(returning.state.installs).isOne();
    }

    @ParameterizedTest
    @CsvSource({"5000, true, 20, 27", "5000, false, 20, 27", "200000, true, 1, 1"})
    void shouldSendChunksOnceAndAheadOnlyWithinWindowOfQuickLink(
            long delayMicros, boolean isLossReported, int least, int most) {
        stateChunks = 200;
        Member returning = startFollowerThatNeedsSnapshot(delayMicros);
        cluster.runUntil(() -> chunksSent() > 150);

        int before = chunksSent();
        cluster.losing = message -> message.getTo() == returning.id;
        cluster.runFor(Duration.ofNanos(3000 * delayMicros));
        int lost = chunksSent() - before;
        cluster.losing = message -> false;
        if (isLossReported) {
            leading().reportUnreachable(returning);
        }

        // One timeout at most, and not one for each lost chunk.
        assertThat(cluster.runUntil(returning.member::isCaughtUp))
                .isLessThan(Duration.ofSeconds(2).plusNanos(200_000 * delayMicros));
        assertThat(lost).isBetween(least, most);
        assertThat(chunksSent()).isEqualTo(stateChunks + lost);
    }

    private Member startFollowerThatNeedsSnapshot(long delayMicros) {
        Member leader = cluster.start();
        long id = cluster.followers().get(0).id;
        cluster.member(id).kill();
        leader.writeAll(VALUE, 150);
        cluster.delayMicros = message -> delayMicros;
        return cluster.start(id);
    }

    private Member leading() {
        return cluster.members().stream().filter(Member::leads).findAny().orElseThrow();
    }

    private int chunksSent() {
        return (int) cluster.sent(MessageType.MsgSnap).stream()
                .filter(message -> !message.getSnapshot().getData().isEmpty())
                .count();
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
}
