package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.microraft.SimulatedCluster.Member;
import dev.rafthttp.raftpb.MessageType;
import io.microraft.MembershipChangeMode;
import io.microraft.exception.NotLeaderException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LeadershipTransferTest extends Simulation {
    private Member leader;

    @BeforeEach
    void elect() {
        leader = cluster.start();
    }

    @ParameterizedTest
    @CsvSource({"0, false", "20, false", "0, true", "20, true"})
    void shouldCommitWritesInFlightAndHoldOneElection(int writes, boolean namesTarget) {
        Member target = cluster.followers().get(1);
        List<CompletableFuture<?>> inFlight = IntStream.range(0, writes)
                .<CompletableFuture<?>>mapToObj(i -> leader.node().replicate("x"))
                .toList();

        CompletableFuture<?> transfer =
                namesTarget ? leader.node().transferLeadership(target.endpoint) : leader.member.transferLeadership();

        assertThat(cluster.runUntil(transfer::isDone)).isLessThan(Duration.ofMillis(10));
        assertThat(transfer).isCompleted();
        assertThat(inFlight).allSatisfy(write -> assertThat(write).isCompleted());
        assertThat(cluster.leader()).isNotEqualTo(leader).matches(next -> !namesTarget || next == target);
        assertThat(cluster.leader().term()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldChooseOtherFollowerWhenTransferIsRepeated(boolean isWriting) {
        List<Member> successors = new ArrayList<>();
        for (int round = 0; round < 4; round++) {
            cluster.runFor(Duration.ofMillis(10));
            if (isWriting) {
                leader.node().replicate("x");
            }
            cluster.await(leader.member.transferLeadership());
            successors.add(cluster.leader());
            cluster.await(cluster.leader().node().transferLeadership(leader.endpoint));
            cluster.leader();
        }

        assertThat(successors.get(0)).isNotEqualTo(successors.get(1));
        assertThat(successors.subList(2, 4)).isEqualTo(successors.subList(0, 2));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void shouldTransferToOtherFollowerWhenOneMissesLastWrite(int lagging) {
        List<Member> followers = cluster.followers();
        cluster.losing = SimulatedCluster.touching(followers.get(lagging));
        leader.node().replicate("x");

        cluster.await(leader.member.transferLeadership());

        assertThat(cluster.runUntil(followers.get(1 - lagging)::leads)).isLessThan(Duration.ofMillis(10));
    }

    @Test
    void shouldAcceptWritesAgainWhenNamedTargetNeverResponds() {
        Member target = cluster.followers().get(0);
        target.kill();

        assertThat(failureOf(leader.node().transferLeadership(target.endpoint))).isInstanceOf(TimeoutException.class);

        assertThat(cluster.await(leader.node().replicate("x"))).isCompleted();
    }

    /** The others die while the request to campaign is on its way, as when a whole cluster is stopped. */
    @ParameterizedTest
    @CsvSource({"0, -1", "1, -1", "0, 1"})
    void shouldNotWaitForSuccessorThatIsDown(int dying, int alsoDying) {
        List<Member> followers = cluster.followers();
        cluster.runFor(Duration.ofMillis(10));

        CompletableFuture<?> transfer = leader.member.transferLeadership();
        followers.get(dying).kill();
        if (alsoDying >= 0) {
            followers.get(alsoDying).kill();
        }

        assertThat(cluster.runUntil(transfer::isDone)).isLessThan(Duration.ofMillis(100));
        if (alsoDying < 0) {
            assertThat(cluster.leader()).isEqualTo(followers.get(1 - dying));
        }
    }

    @Test
    void shouldRefuseTransferAtFollowerAndToStranger() {
        assertThat(failureOf(cluster.followers().get(0).node().transferLeadership(leader.endpoint)))
                .isInstanceOf(NotLeaderException.class);
        assertThat(failureOf(leader.node().transferLeadership(MemberEndpoint.of(9))))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void shouldKeepLeaderDuringMembershipChange() {
        leader.node().changeMembership(cluster.followers().get(0).endpoint, MembershipChangeMode.REMOVE_MEMBER, 0);
        cluster.runUntil(() -> leader.node().getEffectiveMembers().getLogIndex() > 0);

        assertThat(cluster.await(leader.member.transferLeadership())).isCompleted();

        assertThat(leader.leads()).isTrue();
    }

    @Test
    void shouldFinishWhenLeaderTerminatesBeforeCommit() {
        cluster.losing = message -> true;
        leader.node().replicate("x");
        CompletableFuture<Void> finished = leader.member.transferLeadership();

        cluster.await(leader.node().terminate());

        assertThat(cluster.runUntil(finished::isDone)).isZero();
    }

    /** One follower's writes take much longer to arrive than the election, as they can on a lane of their own. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void shouldFailNoForwardedWriteWhenLeaderStopsRightAfterTransfer(int slowFollower) {
        List<Member> followers = cluster.followers();
        Member slow = followers.get(slowFollower);
        cluster.delayMicros =
                message -> message.getType() == MessageType.MsgProp && message.getFrom() == slow.id ? 300_000 : 100;
        cluster.hasLanesOfGroups = true;
        List<CompletableFuture<?>> writes = new ArrayList<>();

        CompletableFuture<?> transfer = leader.member.transferLeadership();
        while (!transfer.isDone()) {
            followers.forEach(follower -> writes.add(follower.write("x")));
            cluster.runFor(Duration.ofNanos(writes.size() < 100 ? 50_000 : 10_000_000));
        }
        assertThat(leader.node().getTerm().getLeaderEndpoint()).isNotNull().isNotEqualTo(leader.endpoint);
        leader.kill();

        assertThat(writes).allSatisfy(write -> assertThat(cluster.await(write)).isCompleted());
        assertAllHave(Collections.nCopies(writes.size(), "x"));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void shouldPassOverReplicaThatHasStoppedWithoutReport(int stopped) {
        List<Member> followers = cluster.followers();
        cluster.runFor(Duration.ofMillis(100));
        cluster.await(followers.get(stopped).node().terminate());

        CompletableFuture<?> transfer = leader.member.transferLeadership();

        assertThat(cluster.runUntil(transfer::isDone)).isLessThan(Duration.ofMillis(150));
        assertThat(followers.get(1 - stopped).leads()).isTrue();
    }

    @Test
    void shouldLetSecondCallWaitForHandoverThatIsInProgress() {
        cluster.losing = message -> message.getType() == MessageType.MsgReadIndexResp;
        CompletableFuture<?> first = leader.member.transferLeadership();
        cluster.runUntil(() -> !leader.leads());

        CompletableFuture<?> second = leader.member.transferLeadership();

        assertThat(cluster.runUntil(second::isDone)).isBetween(Duration.ofSeconds(1), Duration.ofSeconds(3));
        assertThat(first).isCompleted();
    }
}
