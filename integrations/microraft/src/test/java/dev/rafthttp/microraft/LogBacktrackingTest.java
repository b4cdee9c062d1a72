package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import io.microraft.MembershipChangeMode;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.impl.state.FollowerState;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LogBacktrackingTest {
    private final ManualCluster cluster = new ManualCluster();

    @BeforeEach
    void elect() {
        cluster.electFirstMember();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 4500})
    void shouldNeedTwoRejectionsWhenEmptyMemberJoins(int entries) {
        write(1, entries);
        cluster.losingMessages.addAll(ManualCluster.MEMBERS);
        cluster.node(4).start();
        cluster.runUntilIdle();
        cluster.losingMessages.clear();

        cluster.node(1).changeMembership(MemberEndpoint.of(4), MembershipChangeMode.ADD_LEARNER, 0);
        cluster.runUntilIdle();

        assertCaughtUp(4, 1);
        assertThat(rejectionsFrom(4)).hasSizeLessThanOrEqualTo(2);
        assertThat(cluster.delivered)
                .filteredOn(message -> message.getTo() == 4)
                .hasSizeLessThan(12);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 300, 900})
    void shouldNeedTwoRejectionsWhenFormerLeaderHasConflictingEntries(int conflicting) {
        write(1, 50);
        cluster.losingMessages.addAll(ManualCluster.MEMBERS);
        write(1, conflicting);
        cluster.losingMessages.retainAll(List.of(MemberEndpoint.of(1)));
        elect(2);
        write(2, 600);
        cluster.losingMessages.clear();

        elect(3);

        assertCaughtUp(1, 3);
        assertThat(rejectionsFrom(1)).hasSizeBetween(1, 2);
    }

    @Test
    void shouldStayWhenRejectionIsRepeated() {
        cluster.losingMessages.add(MemberEndpoint.of(3));
        write(1, 50);
        cluster.losingMessages.clear();
        elect(2);
        FollowerState follower = cluster.node(2).state().leaderState().getFollowerState(MemberEndpoint.of(3));
        long nextIndex = follower.nextIndex();

        cluster.deliver(rejectionsFrom(3).get(0));
        cluster.runUntilIdle();

        assertThat(follower.nextIndex()).isEqualTo(nextIndex).isGreaterThan(50);
    }

    @Test
    void shouldStepBackOneEntryWhenRejectionHasNoHint() {
        write(1, 50);
        cluster.losingMessages.add(MemberEndpoint.of(3));
        elect(2);
        FollowerState follower = cluster.node(2).state().leaderState().getFollowerState(MemberEndpoint.of(3));
        long nextIndex = follower.nextIndex();

        cluster.deliver(Message.newBuilder()
                .setType(MessageType.MsgAppResp)
                .setFrom(3)
                .setTo(2)
                .setTerm(2)
                .setReject(true)
                .setRejectHint(nextIndex)
                .build());
        cluster.runUntilIdle();

        assertThat(follower.nextIndex()).isEqualTo(nextIndex - 1);
    }

    private void elect(int id) {
        cluster.node(id).toCandidate(false);
        cluster.runUntilIdle();
    }

    private void write(int leader, int entries) {
        for (int i = 0; i < entries; i++) {
            cluster.node(leader).replicate("x");
        }
        cluster.runUntilIdle();
    }

    private void assertCaughtUp(int follower, int leader) {
        RaftNodeImpl expected = cluster.node(leader);
        assertThat(expected.state().leaderState()).isNotNull();
        assertThat(cluster.node(follower).state().lastApplied())
                .isEqualTo(expected.state().log().lastLogOrSnapshotIndex());
    }

    private List<Message> rejectionsFrom(int member) {
        return cluster.delivered.stream()
                .filter(message -> message.getFrom() == member && message.getRejectHint() > 0)
                .toList();
    }
}
