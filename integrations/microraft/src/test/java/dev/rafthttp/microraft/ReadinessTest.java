package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.microraft.SimulatedCluster.Member;
import dev.rafthttp.raftpb.MessageType;
import io.microraft.RaftConfig;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When {@code isCaughtUp} ends. {@link CatchUpTest} has when it begins. */
class ReadinessTest extends Simulation {
    private void assertReadyFor(Duration duration, List<Member> members) {
        Duration end = cluster.now().plus(duration);
        cluster.runUntil(() -> {
            assertThat(members).allMatch(member -> member.member.isCaughtUp());
            return cluster.now().compareTo(end) >= 0;
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 400})
    void shouldStayReadyThroughHandoverAndFailover(int roundTrip) {
        setRoundTripMillis(roundTrip);
        cluster.start().member.transferLeadership();
        assertReadyFor(Duration.ofSeconds(10), cluster.members());

        cluster.leader().kill();

        assertReadyFor(Duration.ofSeconds(10), cluster.members());
        assertThat(cluster.leader().term()).isGreaterThan(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldBecomeUnreadyAfterGraceWhenQuorumIsLost(boolean isLeader) {
        Member leader = cluster.start();
        Member survivor = isLeader ? leader : cluster.followers().get(0);
        List<Member> others =
                cluster.members().stream().filter(member -> member != survivor).toList();

        others.forEach(Member::kill);

        assertReadyFor(Duration.ofSeconds(1), List.of(survivor));
        cluster.runFor(Duration.ofMillis(2100));
        assertThat(survivor.member.isCaughtUp()).isFalse();
        cluster.start(others.get(0).id);
        assertThat(cluster.runUntil(survivor.member::isCaughtUp)).isLessThan(Duration.ofSeconds(5));
    }

    @Test
    void shouldBecomeUnreadyOnlyWhenNodeIsBlockedForLong() {
        Member leader = cluster.start();

        leader.setBlocked(true);

        assertThat(cluster.runUntil(() -> !leader.member.isCaughtUp()))
                .isBetween(Duration.ofSeconds(10), Duration.ofSeconds(15));
    }

    /** Only heartbeats reach the follower, so it learns the commit index without the entries. */
    @ParameterizedTest
    @ValueSource(ints = {1, 101})
    void shouldBecomeUnreadyWhenFarBehindOrBehindForLong(int entries) {
        cluster.config = RaftConfig.newBuilder().setMaxPendingLogEntryCount(100).build();
        Member leader = cluster.start();
        Member behind = cluster.followers().get(0);
        cluster.losing = message -> message.getType() == MessageType.MsgApp && message.getTo() == behind.id;

        leader.writeAll("w", entries);

        cluster.runFor(Duration.ofMillis(2100));
        assertThat(behind.member.isCaughtUp()).isEqualTo(entries == 1);
        cluster.runFor(Duration.ofSeconds(3));
        assertThat(behind.member.isCaughtUp()).isFalse();
        cluster.losing = message -> false;
        cluster.runUntil(behind.member::isCaughtUp);
        assertThat(behind.state.words).hasSize(entries);
    }

    @Test
    void shouldBeUnreadyFromOfferUntilSnapshotIsInstalled() {
        snapshotEvery(10);
        Member leader = cluster.start();
        Member behind = cluster.followers().get(0);
        cluster.losing = SimulatedCluster.touching(behind);
        leader.reportUnreachable(behind);
        leader.writeAll("w", 30);
        assertThat(behind.member.isCaughtUp()).isTrue();

        cluster.losing = message -> false;

        cluster.runUntil(() -> cluster.sent(MessageType.MsgAppResp).stream()
                .anyMatch(response -> contextOf(response).hasChunkRequest()));
        cluster.runFor(Duration.ofNanos(1));
        assertThat(behind.member.isCaughtUp()).isFalse();
        cluster.runUntil(behind.member::isCaughtUp);
        assertThat(behind.state.words).hasSize(30);
    }
}
