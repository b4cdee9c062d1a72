package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.microraft.SimulatedCluster.Member;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.LogLines;
import io.microraft.RaftConfig;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The state has 4 MB. With a heap of 8 MiB, a run has 512 KiB, and the group's share of the log 1 MiB. */
class SnapshotTransferTest extends Simulation {
    private static final int STATE_BYTES = 4_000_000;
    private static final String VALUE = "v".repeat(10_000);

    private int chunkCount = 400;
    private Member leader;

    @BeforeEach
    void useLargeState() {
        cluster.options = builder -> builder.options().heapBytes = 8 << 20;
        cluster.stateMachines = id -> new WordList() {
            @Override
            public Object runOperation(long index, Object value) {
                applied = index;
                return 0;
            }

            @Override
            public void takeSnapshot(long index, Consumer<Object> chunks) {
                Collections.nCopies(chunkCount, "s".repeat(STATE_BYTES / chunkCount))
                        .forEach(chunks);
            }

            @Override
            public void installSnapshot(long index, List<Object> chunks) {
                assertThat(chunks).hasSize(chunkCount).containsOnly("s".repeat(STATE_BYTES / chunkCount));
                super.installSnapshot(index, List.of());
            }
        };
    }

    /** Returns the members that were down while the leader compacted its log, and have yet to start. */
    private List<Long> leaveBehind(int followers) {
        snapshotEvery(100);
        leader = cluster.start();
        List<Member> away = cluster.followers().subList(0, followers);
        away.forEach(Member::kill);
        leader.writeAll("w", 150);
        return away.stream().map(member -> member.id).toList();
    }

    private Member startFollowerBehind(long snapshotDelayMillis) {
        long id = leaveBehind(1).get(0);
        cluster.delayMicros = message -> message.getType() == MessageType.MsgSnap ? 1000 * snapshotDelayMillis : 100;
        return cluster.start(id);
    }

    private List<Message> runs() {
        return cluster.sent(MessageType.MsgSnap).stream()
                .filter(message -> !message.getSnapshot().getData().isEmpty())
                .toList();
    }

    private void write(int count) {
        cluster.await(CompletableFuture.allOf(IntStream.range(0, count)
                        .mapToObj(i -> leader.write(VALUE))
                        .toArray(CompletableFuture<?>[]::new)))
                .join();
        cluster.runFor(Duration.ofMillis(40));
    }

    @ParameterizedTest
    @CsvSource({"1, 40, 1", "4, 40, 4", "400, 40, 8", "20000, 40, 13", "400, 5000, 8"})
    void shouldSendEachChunkOnceInFewRunsHoweverSnapshotIsCutAndLinkIsSlow(int chunks, int delayMillis, int runs) {
        chunkCount = chunks;
        Member returning = startFollowerBehind(delayMillis);

        cluster.runUntil(returning.member::isCaughtUp);

        assertThat(returning.state.installs).isOne();
        assertThat(runs()).hasSize(runs);
        assertThat(runs())
                .allMatch(run -> chunks <= 4 || run.getSnapshot().getData().size() <= 512 << 10);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldRepeatOnlyTheRunThatWasLost(boolean isReported) {
        Member returning = startFollowerBehind(5);
        cluster.runUntil(() -> runs().size() == 3);
        cluster.losing = message -> message.getType() == MessageType.MsgSnap
                && runs().size() == 4
                && message.getSnapshot().hasData();
        cluster.runUntil(() -> runs().size() == 4);
        if (isReported) {
            leader.reportUnreachable(returning);
        }

        assertThat(cluster.runUntil(returning.member::isCaughtUp))
                .isLessThan(Duration.ofMillis(isReported ? 400 : 2100));
        assertThat(runs()).hasSize(8 + 1);
    }

    @Test
    void shouldSendSingleChunksWhenFollowerNamesNoSize() {
        sendOneChunkAtATime();

        cluster.runUntil(startFollowerBehind(1).member::isCaughtUp);

        assertThat(runs())
                .hasSize(chunkCount)
                .noneMatch(run -> contextOf(run).getOffer().getRun());
    }

    @Test
    void shouldFinishTransferWhileLogGrowsBeyondShareOfGroup() {
        Member returning = startFollowerBehind(200);

        // About 3 MB, and three newer snapshots.
        for (int round = 0; round < 45; round++) {
            write(7);
        }

        cluster.runUntil(returning.member::isCaughtUp);
        assertThat(leader.store.snapshotIndex()).isGreaterThan(300);
        assertThat(returning.state.installs).isOne();
        assertThat(runs()).hasSize(8);
    }

    @Test
    void shouldWarnAndBeginAgainWhenLogOutgrowsSnapshot() {
        try (LogLines log = LogLines.named("dev.rafthttp.microraft.internal.node.SnapshotTransfer")) {
            Member returning = startFollowerBehind(200);
            for (int round = 0; round < 15; round++) {
                write(40);
            }

            assertThat(log.texts().get(0))
                    .contains("abandoned its transfer of snapshot 100 to replica " + returning.id);
            cluster.runUntil(returning.member::isCaughtUp);
            assertThat(returning.state.installs).isOne();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldShareOutdatedSnapshotUnlessItsFollowerIsDown(boolean isDown) {
        SimulatedCluster three = cluster;
        cluster = new SimulatedCluster(5);
        cluster.options = three.options;
        cluster.stateMachines = three.stateMachines;
        List<Long> away = leaveBehind(2);
        cluster.delayMicros = message -> message.getType() == MessageType.MsgSnap ? 500_000 : 100;
        Member first = cluster.start(away.get(0));
        cluster.runUntil(() -> runs().size() == 2);
        leader.writeAll("w", 100);
        if (isDown) {
            first.kill();
            cluster.runFor(Duration.ofSeconds(1));
        }

        Member second = cluster.start(away.get(1));

        cluster.runUntil(second.member::isCaughtUp);
        assertThat(runs())
                .filteredOn(run -> run.getTo() == second.id)
                .allMatch(run -> run.getSnapshot().getMetadata().getIndex() == (isDown ? 200 : 100));
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void shouldCatchUpWhenLeaderOrFollowerIsKilledDuringTransfer(boolean killsLeader, boolean tracksRequests) {
        long id = leaveBehind(1).get(0);
        cluster.config = RaftConfig.newBuilder()
                .setCommitCountToTakeSnapshot(100)
                .setTransferSnapshotsFromFollowersEnabled(tracksRequests)
                .build();
        cluster.start(id);
        cluster.runUntil(() -> runs().size() == 4);

        Member victim = killsLeader ? leader : cluster.member(id);
        victim.kill();
        cluster.start(victim.id);

        cluster.leader();
        assertThat(cluster.member(id).state.installs).isOne();
    }
}
