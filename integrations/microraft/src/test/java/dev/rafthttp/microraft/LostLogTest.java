package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.microraft.SimulatedCluster.Member;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.ExpectedErrors;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@link LinearizabilityTest} checks that no healthy member stops. */
class LostLogTest extends Simulation {
    private static final String STOPS = "is terminating after a fatal failure";

    private void assertStops(Member member, String evidence) {
        cluster.runUntil(member::isStopped);
        assertThat(member.failure.join())
                .isInstanceOf(NodeFailedException.class)
                .hasMessageContainingAll("its log was lost", evidence, "under a new ID");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @ExpectedErrors(STOPS)
    void shouldKeepAcknowledgedWriteWhenMemberReturnsWithNewStoreOrOlderCopy(boolean isCopy) {
        Member leader = cluster.start();
        Member odd = cluster.followers().get(0);
        Member behind = cluster.followers().get(1);
        cluster.runFor(Duration.ofSeconds(1));
        behind.kill();
        leader.writeAll("acknowledged", 1);
        odd.kill();
        if (isCopy) {
            odd.store.loseEntriesFrom(2);
        } else {
            cluster.wipe(odd.id);
        }

        assertStops(cluster.start(odd.id), "acknowledged entry 2 to leader " + leader.id);

        leader.kill();
        cluster.member(odd.id).kill();
        assertThatThrownBy(() -> cluster.start(odd.id)).hasMessageContaining("its log was lost");
        cluster.start(behind.id);
        cluster.runFor(Duration.ofSeconds(30));
        assertThat(cluster.members()).noneMatch(Member::leads);
        cluster.start(leader.id);
        assertThat(cluster.leader().state.words).isEqualTo(List.of("acknowledged0"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @ExpectedErrors(STOPS)
    void shouldStopOnlyIfLogWasLostWhenLeaderHasCompactedTheEntry(boolean isLost) {
        snapshotEvery(10);
        Member leader = cluster.start();
        leader.writeAll("a", 3);
        cluster.runFor(Duration.ofSeconds(1));
        Member away = cluster.followers().get(0);
        away.kill();
        leader.writeAll("b", 50);
        if (isLost) {
            cluster.wipe(away.id);
        }

        Member returned = cluster.start(away.id);

        if (isLost) {
            assertStops(returned, "its log ends at 0");
        } else {
            assertAllHave(leader.state.words);
        }
    }

    @Test
    @ExpectedErrors(STOPS)
    void shouldStopWhenLogHasAnotherEntryInPlaceOfAcknowledgedOne() {
        cluster.start().writeAll("w", 1);
        cluster.runFor(Duration.ofSeconds(3));
        List<Message> heartbeats = cluster.sent(MessageType.MsgHeartbeat);
        Message last = heartbeats.get(heartbeats.size() - 1);

        cluster.deliver(last.toBuilder().setTerm(2).setLogTerm(2).build());

        assertStops(cluster.member(last.getTo()), "another entry");
    }

    @Test
    void shouldIgnoreHeartbeatOfFormerLeader() {
        Member former = cluster.start();
        cluster.runFor(Duration.ofSeconds(3));
        List<Message> heartbeats = cluster.sent(MessageType.MsgHeartbeat);
        Message last = heartbeats.get(heartbeats.size() - 1);
        former.kill();
        cluster.leader();

        cluster.deliver(last.toBuilder().setIndex(100).build());

        cluster.runFor(Duration.ofSeconds(1));
        assertThat(cluster.members()).noneMatch(Member::isStopped);
    }
}
