package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.microraft.SimulatedCluster.Member;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import io.microraft.Ordered;
import io.microraft.QueryPolicy;
import io.microraft.RaftConfig;
import io.microraft.exception.CannotReplicateException;
import io.microraft.exception.NotLeaderException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class ReadsTest extends Simulation {
    private static CompletableFuture<Ordered<Integer>> query(Member member, QueryPolicy policy) {
        return member.node().query(WordList.LENGTH, policy, Optional.empty(), Optional.empty());
    }

    @ParameterizedTest
    @CsvSource({"node, 1", "leader, 1", "follower, 2"})
    void shouldNotWaitForEarlierRounds(String route, int roundTrips) {
        setRoundTripMillis(10);
        Member leader = cluster.start();
        leader.writeAll("w", 3);
        Member reader = route.equals("follower") ? cluster.followers().get(0) : leader;
        List<Duration> latencies = new ArrayList<>();

        for (int i = 0; i < 200; i++) {
            Duration start = cluster.now();
            (route.equals("node") ? query(reader, QueryPolicy.LINEARIZABLE) : reader.read())
                    .thenAccept(length -> latencies.add(
                            length.getResult() == 3 ? cluster.now().minus(start) : SimulatedCluster.TIMEOUT));
            cluster.runFor(Duration.ofNanos(700_000));
        }

        cluster.runUntil(() -> latencies.size() == 200);
        assertThat(Collections.max(latencies)).isLessThanOrEqualTo(Duration.ofMillis(10L * roundTrips + 1));
    }

    @ParameterizedTest
    @EnumSource(names = {"LINEARIZABLE", "LEADER_LEASE"})
    void shouldNotAnswerAtDeposedLeaderWhenEarlierResponsesArrive(QueryPolicy policy) {
        Member former = cluster.start();
        List<Member> others = cluster.followers();
        cluster.sent.clear();
        cluster.losing = message -> message.getTo() == former.id;
        query(former, policy);
        former.node().replicate("old");
        cluster.runFor(Duration.ofMillis(5));
        List<Message> earlier = cluster.sent(MessageType.MsgAppResp);
        cluster.losing = SimulatedCluster.touching(former);
        others.forEach(follower -> follower.reportDown(former));
        others.get(0).writeAll("new", 1);

        CompletableFuture<?> stale = query(former, policy);
        earlier.forEach(cluster::deliver);

        assertThat(failureOf(stale)).isInstanceOf(NotLeaderException.class);
    }

    @Test
    void shouldWaitAtFollowerUntilItHasAppliedReadIndex() {
        Member leader = cluster.start();
        Member lagging = cluster.followers().get(0);
        cluster.losing = message -> message.getType() == MessageType.MsgApp && message.getTo() == lagging.id;
        leader.writeAll("w", 2);

        CompletableFuture<Ordered<Integer>> read = lagging.read();
        cluster.runFor(Duration.ofMillis(500));

        assertThat(read).isNotDone();
        cluster.losing = message -> false;
        assertThat(cluster.await(read).join().getResult()).isEqualTo(2);
    }

    @Test
    void shouldRepeatReadWhenRequestIsLostOrLeaderDies() {
        Member leader = cluster.start();
        Member reader = cluster.followers().get(0);
        cluster.losing = message -> message.getType() == MessageType.MsgReadIndex
                && cluster.sent(MessageType.MsgReadIndex).size() == 1;
        assertThat(cluster.await(reader.read())).isCompleted();

        CompletableFuture<?> read = reader.read();
        leader.kill();

        assertThat(cluster.runUntil(read::isDone)).isLessThan(Duration.ofMillis(100));
        assertThat(read).isCompleted();
    }

    @Test
    void shouldNotWaitBehindRefusedWrites() {
        setRoundTripMillis(10);
        cluster.config = RaftConfig.newBuilder().setMaxPendingLogEntryCount(10).build();
        cluster.options = builder -> builder.options().heapBytes = 8 << 20;
        Member leader = cluster.start();
        IntStream.range(0, 3000).forEach(i -> leader.write("w"));
        cluster.runFor(Duration.ofMillis(1));

        CompletableFuture<?> read = leader.read();

        assertThat(cluster.runUntil(read::isDone)).isLessThan(Duration.ofMillis(20));
        assertThat(read).isCompleted();
    }

    @Test
    void shouldIgnoreReplyToEarlierProcess() {
        Member leader = cluster.start();
        Member follower = cluster.followers().get(0);
        cluster.await(follower.read());
        Message oldReply = cluster.sent(MessageType.MsgReadIndexResp).get(0);
        follower.kill();
        Member restarted = cluster.start(follower.id);
        cluster.leader();
        cluster.losing = SimulatedCluster.touching(restarted);
        leader.writeAll("w", 1);

        CompletableFuture<?> read = restarted.read();
        cluster.runFor(Duration.ofMillis(1));
        cluster.deliver(oldReply);

        assertThat(failureOf(read)).isInstanceOf(CannotReplicateException.class);
    }

    @ParameterizedTest
    @CsvSource({"follower, 600", "follower, 2000", "leader, 2000"})
    void shouldCountReplyThatArrivesAfterRetry(String route, int roundTrip) {
        Member leader = cluster.start();
        setRoundTripMillis(roundTrip);

        CompletableFuture<?> read =
                (route.equals("leader") ? leader : cluster.followers().get(0)).read();

        assertThat(cluster.runUntil(read::isDone)).isLessThanOrEqualTo(Duration.ofMillis(2L * roundTrip + 10));
        assertThat(read).isCompleted();
    }

    @Test
    void shouldNotCountLateReplyForReadThatBeganAfterItsRequest() {
        Member leader = cluster.start();
        Member reader = cluster.followers().get(0);
        cluster.losing = message -> message.getTo() == reader.id;
        CompletableFuture<?> first = reader.read();
        cluster.runFor(Duration.ofMillis(10));
        Message lateReply = cluster.sent(MessageType.MsgReadIndexResp).get(0);
        leader.writeAll("w", 1);
        CompletableFuture<?> second = reader.read();
        cluster.runFor(Duration.ofMillis(1500));

        cluster.deliver(lateReply);

        cluster.runFor(Duration.ofMillis(10));
        assertThat(first).isCompleted();
        assertThat(second).isNotDone();
    }
}
