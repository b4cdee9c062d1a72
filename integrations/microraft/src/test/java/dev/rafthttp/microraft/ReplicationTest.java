package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.microraft.SimulatedCluster.Member;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import io.microraft.MembershipChangeMode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ReplicationTest extends Simulation {
    @ParameterizedTest
    @ValueSource(ints = {10, 40})
    void shouldCommitSteadyWritesInOneRoundTripWithCompactAppends(int roundTrip) {
        setRoundTripMillis(roundTrip);
        Member leader = cluster.start();
        leader.writeAll("first", 2);
        cluster.sent.clear();
        List<Duration> latencies = new ArrayList<>();

        for (int i = 0; i < 500; i++) {
            Duration start = cluster.now();
            leader.node()
                    .replicate("w")
                    .thenRun(() -> latencies.add(cluster.now().minus(start)));
            cluster.runFor(Duration.ofNanos(500_000));
        }

        cluster.runUntil(() -> latencies.size() == 500);
        assertThat(Collections.max(latencies.subList(200, 500)))
                .isLessThanOrEqualTo(Duration.ofNanos(roundTrip * 1_120_000L));
        long previous = -1;
        long follower = cluster.followers().get(0).id;
        for (Message append : cluster.sent(MessageType.MsgApp)) {
            if (append.getTo() == follower) {
                assertThat(append.getContext()).isEmpty();
                assertThat(previous).isIn(-1L, append.getIndex());
                previous = append.getIndex() + append.getEntriesCount();
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"false, 2, 20", "true, 100, 120"})
    void shouldAnnounceEachCommitOnlyToFollowerThatWaitsForIt(boolean isAtFollower, int min, int max) {
        setRoundTripMillis(2);
        Member leader = cluster.start();
        Member follower = cluster.followers().get(0);
        cluster.sent.clear();

        for (int i = 0; i < 100; i++) {
            cluster.await((isAtFollower ? follower : leader).write("w"));
        }
        cluster.runFor(Duration.ofMillis(60));

        assertThat(cluster.sent)
                .filteredOn(message -> message.getTo() == follower.id && message.getType() == MessageType.MsgHeartbeat)
                .hasSizeBetween(min, max);
        assertThat(follower.state.words).isEqualTo(leader.state.words);
    }

    @Test
    void shouldSendQueuedWritesInOneAppendWithOneSync() {
        Member leader = cluster.start();
        cluster.sent.clear();
        int syncs = leader.store.syncs;

        IntStream.range(0, 99).forEach(i -> leader.node().replicate("w"));
        cluster.await(leader.node().replicate("w"));

        assertThat(cluster.sent(MessageType.MsgApp))
                .extracting(Message::getEntriesCount)
                .containsExactly(100, 100);
        assertThat(leader.store.syncs).isEqualTo(syncs + 1);
    }

    @ParameterizedTest
    @CsvSource({"512, 3", "3072, 1"})
    void shouldLimitSizeOfAppend(int entryKib, int expectedEntries) {
        cluster.options = builder -> builder.options().heapBytes = 1 << 30;
        Member leader = cluster.start();
        cluster.sent.clear();

        IntStream.range(0, 5).forEach(i -> leader.node().replicate("x".repeat(entryKib << 10)));
        cluster.await(leader.node().replicate(""));

        assertThat(cluster.sent(MessageType.MsgApp).get(0).getEntriesCount()).isEqualTo(expectedEntries);
    }

    @ParameterizedTest
    @CsvSource({"report, 10", "rejection, 10", "timer, 1100"})
    void shouldResendLostAppend(String trigger, int maxMillis) {
        Member leader = cluster.start();
        cluster.losing = message -> message.getType() == MessageType.MsgApp;
        CompletableFuture<?> write = leader.write("lost");
        cluster.runFor(Duration.ofMillis(5));
        cluster.losing = message -> false;

        switch (trigger) {
            case "report" -> cluster.followers().forEach(leader::reportUnreachable);
            case "rejection" -> leader.write("next");
            default -> assertThat(write).isNotDone();
        }

        assertThat(cluster.runUntil(write::isDone)).isLessThan(Duration.ofMillis(maxMillis));
        assertThat(write).isCompleted();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 4500})
    void shouldNeedTwoRejectionsWhenEmptyMemberJoins(int entries) {
        Member leader = cluster.start();
        IntStream.range(0, entries).forEach(i -> leader.node().replicate("w" + i));
        leader.writeAll("last", 1);
        cluster.start(4);

        cluster.await(leader.node().changeMembership(MemberEndpoint.of(4), MembershipChangeMode.ADD_LEARNER, 0));

        assertAllHave(leader.state.words);
        assertThat(rejectionsFrom(4)).isLessThanOrEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 300, 900})
    void shouldNeedTwoRejectionsWhenFormerLeaderHasConflictingEntries(int conflicting) {
        Member former = cluster.start();
        former.writeAll("shared", 50);
        cluster.losing = SimulatedCluster.touching(former);
        IntStream.range(0, conflicting).forEach(i -> former.node().replicate("lost"));
        cluster.runFor(Duration.ofMillis(1));
        cluster.followers().forEach(follower -> follower.reportDown(former));
        cluster.followers().get(0).writeAll("new", 600);
        Member second = cluster.members().stream()
                .filter(member -> member != former && member.leads())
                .findAny()
                .orElseThrow();
        cluster.await(second.member.transferLeadership());

        cluster.losing = message -> false;

        assertAllHave(second.state.words);
        assertThat(rejectionsFrom(former.id)).isBetween(1L, 2L);
    }

    private long rejectionsFrom(long id) {
        return cluster.sent(MessageType.MsgAppResp).stream()
                .filter(response -> response.getFrom() == id && response.getReject())
                .count();
    }

    @Test
    void shouldNameOnlyAcknowledgedEntriesInHeartbeatsThatOvertakeAppends() {
        Member leader = cluster.start();
        cluster.delayMicros = message -> message.getType() == MessageType.MsgApp ? 300_000 : 100;

        for (int i = 0; i < 100; i++) {
            leader.write("w" + i);
            leader.read();
            cluster.runFor(Duration.ofMillis(50));
        }

        assertThat(cluster.sent(MessageType.MsgAppResp)).isNotEmpty().noneMatch(Message::getReject);
    }

    @Test
    void shouldContinueAtOnceWhenAppendsArriveAfterTheyWereGivenUp() {
        Member leader = cluster.start();
        Member slow = cluster.followers().get(0);
        cluster.delayMicros =
                message -> message.getTo() == slow.id && message.getType() == MessageType.MsgApp ? 10_000 : 100;

        for (int i = 0; i < 60; i++) {
            leader.write("w" + i);
            cluster.runFor(Duration.ofMillis(1));
            if (i == 40) {
                leader.reportUnreachable(slow);
            }
        }

        assertThat(cluster.runUntil(() -> slow.state.words.size() == 60)).isLessThan(Duration.ofMillis(100));
    }

    @Test
    void shouldContinueSnapshotAtOnceAfterReport() {
        sendOneChunkAtATime();
        snapshotEvery(50);
        Member leader = cluster.start();
        long id = cluster.followers().get(0).id;
        cluster.member(id).kill();
        leader.writeAll("w", 120);
        Member returning = cluster.start(id);
        cluster.runUntil(() -> cluster.sent(MessageType.MsgSnap).size() > 10);

        leader.reportUnreachable(returning);

        assertThat(cluster.runUntil(() -> returning.state.words.size() == 120)).isLessThan(Duration.ofMillis(500));
    }

    @Test
    void shouldSendDeadFollowerOnlyProbes() {
        snapshotEvery(10);
        Member leader = cluster.start();
        Member dead = cluster.followers().get(0);
        dead.kill();
        cluster.runFor(Duration.ofMillis(1));
        cluster.sent.clear();

        leader.writeAll("w", 50);
        cluster.runFor(Duration.ofSeconds(20));

        assertThat(cluster.sent)
                .filteredOn(message -> message.getTo() == dead.id)
                .hasSizeBetween(5, 20)
                .allMatch(message -> message.getType() == MessageType.MsgHeartbeat);
        Member restarted = cluster.start(dead.id);
        assertThat(cluster.runUntil(restarted.member::isCaughtUp)).isLessThan(Duration.ofMillis(100));
        assertAllHave(leader.state.words);
    }

    @Test
    void shouldResumeSnapshotWhenChunksAndRequestsAreLost() {
        snapshotEvery(10);
        Member leader = cluster.start();
        Member follower = cluster.followers().get(0);
        follower.kill();
        leader.writeAll("w", 25);
        cluster.losing = message -> SimulatedCluster.touching(follower).test(message) && cluster.random.nextInt(8) == 0;

        cluster.start(follower.id);

        assertAllHave(leader.state.words);
        assertThat(cluster.member(follower.id).state.installs).isOne();
    }

    @Test
    void shouldCommitWithHalfOfFourVotersOnlyAfterMajorityHasEntryOfTerm() {
        cluster = new SimulatedCluster(4);
        Member first = cluster.start();
        Member second = cluster.followers().get(0);
        Member helper = cluster.followers().get(1);
        Predicate<Message> beyondHalf =
                message -> message.getType() == MessageType.MsgApp && message.getTo() != helper.id;
        cluster.losing = beyondHalf;
        assertThat(cluster.await(first.write("a"))).isCompleted();
        cluster.losing = message -> false;
        assertAllHave(List.of("a"));

        cluster.losing = beyondHalf;
        cluster.await(first.node().transferLeadership(second.endpoint));
        cluster.runUntil(second::leads);
        CompletableFuture<?> write = second.node().replicate("b");
        cluster.runFor(Duration.ofSeconds(3));

        assertThat(write).isNotDone();
        cluster.losing = message -> false;
        assertThat(cluster.await(write)).isCompleted();
    }
}
