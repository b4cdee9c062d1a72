package dev.rafthttp.microraft;

import static io.microraft.MembershipChangeMode.ADD_LEARNER;
import static io.microraft.MembershipChangeMode.ADD_OR_PROMOTE_TO_FOLLOWER;
import static io.microraft.MembershipChangeMode.REMOVE_MEMBER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.microraft.SimulatedCluster.Member;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.ExpectedErrors;
import io.microraft.MembershipChangeMode;
import io.microraft.exception.CannotReplicateException;
import io.microraft.exception.MismatchingRaftGroupMembersCommitIndexException;
import io.microraft.exception.NotLeaderException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MembershipChangesTest extends Simulation {
    private Member leader;

    private void found(int voters) {
        cluster = new SimulatedCluster(voters);
        leader = cluster.start();
    }

    private void commit(long id, MembershipChangeMode mode) {
        cluster.await(change(leader, id, mode)).join();
    }

    private void assertRefused(long id, MembershipChangeMode mode, String cause) {
        assertThat(failureOf(change(leader, id, mode)))
                .isInstanceOf(CannotReplicateException.class)
                .hasMessageContaining(cause);
        assertThat(cluster.await(leader.write("w"))).isCompleted();
    }

    @Test
    void shouldPromoteOnlyLearnerThatRespondsWhenIdIsMistyped() {
        found(1);

        assertThat(failureOf(change(leader, 2, ADD_OR_PROMOTE_TO_FOLLOWER)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("cannot promote member 2", "ADD_LEARNER");
        commit(2, ADD_LEARNER);
        assertRefused(2, ADD_OR_PROMOTE_TO_FOLLOWER, "[2] did not respond");
        commit(2, REMOVE_MEMBER);
    }

    @Test
    void shouldNotPromoteLearnerThatHasJustDied() {
        found(3);
        Member learner = cluster.start(4);
        commit(4, ADD_LEARNER);
        cluster.leader();

        cluster.losing = SimulatedCluster.touching(learner);

        assertRefused(4, ADD_OR_PROMOTE_TO_FOLLOWER, "cannot promote member 4: it did not respond");
    }

    @Test
    @ExpectedErrors("is terminating after a fatal failure")
    void shouldNotPromoteLearnerThatReturnsWithoutItsLog() {
        found(1);
        Member learner = cluster.start(2);
        commit(2, ADD_LEARNER);
        cluster.leader();
        cluster.runFor(Duration.ofSeconds(1));
        learner.kill();
        cluster.runFor(Duration.ofSeconds(1));
        cluster.wipe(2);

        cluster.start(2);

        assertRefused(2, ADD_OR_PROMOTE_TO_FOLLOWER, "[2] did not respond");
    }

    @Test
    void shouldNotPromoteLearnerThatStaysBehind() {
        found(1);
        cluster.start(2);
        cluster.losing = message -> message.getType() == MessageType.MsgApp;
        commit(2, ADD_LEARNER);

        assertRefused(2, ADD_OR_PROMOTE_TO_FOLLOWER, "it has only 0 of the 2 committed entries");
    }

    @Test
    void shouldRemoveOnlyTheDeadMemberWhenOneOfThreeIsDead() {
        found(3);
        List<Member> followers = cluster.followers();
        followers.get(0).killSilently();
        String dead = "[" + followers.get(0).id + "] did not respond";

        assertRefused(followers.get(1).id, REMOVE_MEMBER, dead);
        assertRefused(leader.id, REMOVE_MEMBER, dead);
        commit(followers.get(0).id, REMOVE_MEMBER);
    }

    /** Two of four voters commit writes, but not while a membership change is in the log. */
    @Test
    void shouldNotAddLearnerWhenHalfOfTheVotersAreDead() {
        found(4);
        List<Member> dead = cluster.followers().subList(0, 2);
        dead.forEach(Member::kill);

        assertRefused(5, ADD_LEARNER, "no working majority");
        commit(dead.get(0).id, REMOVE_MEMBER);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 600})
    void shouldGrowFromOneVoterAndShrinkToOne(int roundTrip) {
        found(1);
        setRoundTripMillis(roundTrip);
        leader.writeAll("w", 5);
        for (long id = 2; id <= 3; id++) {
            cluster.start(id);
            commit(id, ADD_LEARNER);
            commit(id, ADD_OR_PROMOTE_TO_FOLLOWER);
        }
        commit(3, REMOVE_MEMBER);
        cluster.member(2).kill();
        commit(2, REMOVE_MEMBER);

        assertThat(leader.node().getCommittedMembers().getMembers()).containsExactly(leader.endpoint);
    }

    @Test
    void shouldKeepMicroRaftsOwnRefusals() {
        found(1);
        assertThat(failureOf(change(leader, 1, REMOVE_MEMBER))).isInstanceOf(IllegalStateException.class);
        assertThat(failureOf(change(leader, 9, REMOVE_MEMBER))).isInstanceOf(IllegalArgumentException.class);
        assertThat(failureOf(leader.node().changeMembership(MemberEndpoint.of(9), ADD_OR_PROMOTE_TO_FOLLOWER, 5)))
                .isInstanceOf(MismatchingRaftGroupMembersCommitIndexException.class);
        assertThat(failureOf(change(cluster.start(2), 3, ADD_LEARNER))).isInstanceOf(NotLeaderException.class);
    }

    @Test
    void shouldFailWaitingChangeWhenLeaderTerminates() {
        found(3);
        cluster.losing = message -> true;
        CompletableFuture<?> waiting = change(leader, 4, ADD_LEARNER);
        cluster.runFor(Duration.ofMillis(100));

        leader.node().terminate();

        assertThat(failureOf(waiting)).isInstanceOf(NotLeaderException.class);
    }
}
