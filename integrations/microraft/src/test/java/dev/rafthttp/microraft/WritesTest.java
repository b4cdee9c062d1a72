package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.rafthttp.microraft.SimulatedCluster.Member;
import dev.rafthttp.raftpb.MessageType;
import io.microraft.Ordered;
import io.microraft.exception.CannotReplicateException;
import io.microraft.exception.IndeterminateStateException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class WritesTest extends Simulation {
    private Member leader;
    private Member follower;

    private void start() {
        leader = cluster.start();
        follower = cluster.followers().get(0);
    }

    @Test
    void shouldReturnOwnResultAtFollowerAfterTwoRoundTrips() {
        setRoundTripMillis(10);
        start();
        leader.writeAll("w", 2);

        CompletableFuture<Ordered<Integer>> write = follower.write("x");

        assertThat(cluster.runUntil(write::isDone)).isLessThanOrEqualTo(Duration.ofMillis(21));
        assertThat(write.join().getResult()).isEqualTo(3);
        assertThat(follower.state.words).endsWith("x");
    }

    @Test
    void shouldPauseOnlyBrieflyWhenMessageToIdleLeaderWasLost() {
        start();
        cluster.runFor(Duration.ofMillis(100));

        follower.reportUnreachable(leader);

        assertThat(cluster.runUntil(follower.write("x")::isDone))
                .isBetween(Duration.ofMillis(100), Duration.ofMillis(110));
    }

    @Test
    void shouldWaitForLeader() {
        CompletableFuture<?> write = cluster.start(1).write("x");
        cluster.runFor(Duration.ofSeconds(2));

        cluster.start(2);
        cluster.start(3);

        assertThat(cluster.await(write)).isCompleted();
    }

    @Test
    void shouldFailAsSafeToRetryAndNeverApplyWhenThereIsNoLeaderInTime() {
        assertThat(failureOf(cluster.start(1).write("x")))
                .isInstanceOf(CannotReplicateException.class)
                .hasMessageContainingAll("member 1", "5000 ms", "may be retried");

        cluster.start(3);
        cluster.start(2).writeAll("w", 1);

        assertAllHave(List.of("w0"));
    }

    @Test
    void shouldCompleteAllWritesWhileLeadershipMoves() {
        start();
        List<CompletableFuture<?>> writes = new ArrayList<>();

        for (int i = 0; i < 600; i++) {
            writes.add(cluster.member(1 + i % 3).write("w" + i));
            if (i % 50 == 0) {
                cluster.members().forEach(member -> member.member.transferLeadership());
            }
            cluster.runFor(Duration.ofNanos(70_000));
        }

        assertThat(writes).allSatisfy(write -> assertThat(cluster.await(write)).isCompleted());
        assertThat(cluster.leader().state.words).hasSize(600).doesNotHaveDuplicates();
        assertThat(cluster.leader().term()).isGreaterThan(2);
    }

    @ParameterizedTest
    @EnumSource(names = {"MsgProp", "MsgReadIndexResp"})
    void shouldFailAsIndeterminateWithoutResendingWhenRequestOrReplyIsLost(MessageType lost) {
        start();
        cluster.losing = message -> message.getType() == lost;

        assertThat(failureOf(follower.write("x"))).isInstanceOf(IndeterminateStateException.class);

        assertThat(cluster.sent(MessageType.MsgProp)).hasSize(1);
    }

    @Test
    void shouldFindResultWhenReplyArrivesAfterEntry() {
        start();
        cluster.losing = message -> message.getType() == MessageType.MsgReadIndexResp;
        leader.write("x");
        CompletableFuture<Ordered<Integer>> write = follower.write("x");
        cluster.runUntil(() -> follower.state.words.size() == 2);
        leader.writeAll("x", 1);

        cluster.sent(MessageType.MsgReadIndexResp).forEach(cluster::deliver);

        assertThat(cluster.await(write).join().getResult()).isEqualTo(2);
    }

    @Test
    void shouldFailAsSafeToRetryOnlyOnceNewLeaderHasReplacedEntry() {
        start();
        cluster.losing = message -> message.getType() == MessageType.MsgApp;
        CompletableFuture<?> first = follower.write("x");
        CompletableFuture<?> second = follower.write("y");
        cluster.runFor(Duration.ofMillis(5));
        leader.kill();
        cluster.runFor(Duration.ofMillis(500));
        assertThat(first).isNotDone();

        cluster.losing = message -> false;

        assertThat(failureOf(first)).isInstanceOf(CannotReplicateException.class);
        assertThat(failureOf(second)).isInstanceOf(CannotReplicateException.class);
        cluster.start(leader.id).writeAll("w", 1);
        assertAllHave(List.of("w0"));
        assertThat(cluster.sent(MessageType.MsgProp))
                .filteredOn(request -> request.getFrom() == follower.id)
                .hasSize(1);
    }

    @Test
    void shouldCompleteWhenNextLeaderCommitsEntry() {
        start();
        cluster.losing = message -> message.getType() == MessageType.MsgAppResp;
        CompletableFuture<Ordered<Integer>> write = follower.write("x");
        cluster.runFor(Duration.ofMillis(5));

        leader.kill();
        cluster.losing = message -> false;

        assertThat(cluster.await(write).join().getResult()).isOne();
    }

    @Test
    void shouldFailAsIndeterminateWhenSnapshotSkipsEntry() {
        snapshotEvery(10);
        start();
        cluster.losing = message -> message.getType() == MessageType.MsgApp && message.getTo() == follower.id;
        CompletableFuture<?> write = follower.write("x");
        leader.writeAll("w", 30);
        leader.reportUnreachable(follower);

        assertThat(failureOf(write)).isInstanceOf(IndeterminateStateException.class);
        assertThat(follower.state.words).contains("x");
    }

    @Test
    void shouldSetFlagsThatPreviousVersionNeedsForForwardingAndFastFailover() {
        start();

        assertThat(cluster.sent(MessageType.MsgHeartbeat))
                .isNotEmpty()
                .map(Simulation::contextOf)
                .allMatch(context -> context.getAcceptsForwarded() && context.getConfirmsLeaseReads());
    }

    @Test
    void shouldTimeOutWhenNodeIsBlocked() {
        start();
        leader.setBlocked(true);

        assertThat(failureOf(leader.write("x"))).isInstanceOf(CannotReplicateException.class);

        leader.setBlocked(false);
        leader.writeAll("w", 1);
        assertAllHave(List.of("w0"));
    }

    @Test
    void shouldFailCallsWhenMemberCloses() {
        start();
        cluster.losing = message -> true;
        CompletableFuture<?> sentWrite = follower.write("x");
        CompletableFuture<?> read = follower.read();
        cluster.runFor(Duration.ofMillis(1));

        follower.kill();

        assertThat(failureOf(sentWrite)).isInstanceOf(IndeterminateStateException.class);
        assertThat(failureOf(read)).isInstanceOf(CannotReplicateException.class);
        assertThat(failureOf(follower.write("y")))
                .isInstanceOf(CannotReplicateException.class)
                .hasMessageContaining("has stopped");
    }

    @Test
    void shouldRejectInvalidArguments() {
        start();

        assertThat(failureOf(follower.member.replicate(7, SimulatedCluster.TIMEOUT)))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> follower.member.replicate("x", Duration.ZERO))
                .withMessageContaining("PT0S");
    }
}
