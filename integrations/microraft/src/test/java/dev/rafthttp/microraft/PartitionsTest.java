package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.microraft.SimulatedCluster.Member;
import dev.rafthttp.raftpb.MessageType;
import io.microraft.MembershipChangeMode;
import io.microraft.RaftConfig;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Faults that last, in which a connected majority must serve. {@link LivenessPhase} tries random ones. */
class PartitionsTest extends Simulation {
    private void assertWritesWithin(int seconds, Member member) {
        CompletableFuture<?> write = member.member.replicate("w", Duration.ofSeconds(seconds));

        assertThat(cluster.await(write)).isCompleted();
    }

    private void isolateAllFor(int seconds) {
        cluster.losing = message -> true;
        cluster.runFor(Duration.ofSeconds(seconds));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void shouldElectWhenBestCandidateCanSendButNotReceive(int seed) {
        cluster = new SimulatedCluster(3, seed);
        Member deaf = cluster.start();
        List<Member> others = cluster.followers();
        deaf.write("lost");
        isolateAllFor(25);
        cluster.losing = message -> message.getFrom() != deaf.id;
        cluster.runFor(Duration.ofSeconds(6));

        cluster.losing = message -> message.getTo() == deaf.id;

        assertWritesWithin(10, others.get(0));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6})
    void shouldElectWhenOnlyOneVoterReachesTheOthers(int seed) {
        cluster = new SimulatedCluster(5, seed);
        cluster.start();
        Member hub = cluster.followers().get(3);
        cluster.runFor(Duration.ofSeconds(1));
        isolateAllFor(25);

        cluster.losing = SimulatedCluster.touching(hub).negate();

        assertWritesWithin(10, hub);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldReplaceLeaderThatIsHeardButNotReached(boolean isReported) {
        Member deaf = cluster.start();
        List<Member> others = cluster.followers();
        cluster.losing = message -> message.getTo() == deaf.id;

        if (isReported) {
            // The leader's heartbeats arrive between the two reports.
            others.get(0).reportDown(deaf);
            cluster.runFor(Duration.ofMillis(2500));
            assertThat(cluster.members()).allMatch(member -> member.term() == 1);
            others.get(1).reportDown(deaf);
        }

        // Without a report, the followers learn from the leader's pre-vote that it has stepped down.
        assertThat(cluster.runUntil(() -> others.stream().anyMatch(Member::leads)))
                .isLessThan(Duration.ofMillis(isReported ? 100 : 13_500));
    }

    @Test
    void shouldForwardAgainAtNextHeartbeatWhenLeaderCanBeReachedAgain() {
        Member leader = cluster.start();
        Member follower = cluster.followers().get(0);
        cluster.losing = message -> message.getFrom() == follower.id && message.getTo() == leader.id;
        follower.reportDown(leader);
        cluster.runFor(Duration.ofSeconds(60));

        cluster.losing = message -> false;

        assertWritesWithin(3, follower);
        assertThat(cluster.members()).allMatch(member -> member.term() == 1);
    }

    /** One of the other voters is dead, so the two that the leader cannot reach need the one that it can. */
    @Test
    void shouldStepDownWhenOnlyOneOfFiveVotersAndLearnerRespond() {
        cluster = new SimulatedCluster(5);
        Member leader = cluster.start();
        List<Member> voters = cluster.followers();
        cluster.start(6);
        cluster.await(change(leader, 6, MembershipChangeMode.ADD_LEARNER)).join();
        voters.get(3).kill();

        cluster.losing = SimulatedCluster.touching(leader)
                .and(SimulatedCluster.touching(voters.get(1)).or(SimulatedCluster.touching(voters.get(2))));

        cluster.runFor(Duration.ofSeconds(13));
        assertWritesWithin(5, voters.get(1));
    }

    /** Half of the voters keep a leader in office, but cannot commit the first entry of its term. */
    @Test
    void shouldStepDownWhenNewLeaderReachesOnlyHalfOfTheVoters() {
        cluster = new SimulatedCluster(4);
        Member former = cluster.start();
        List<Member> others = cluster.followers();
        Member next = others.get(0);
        former.node().transferLeadership(next.endpoint);
        cluster.runUntil(next::leads);

        cluster.losing = SimulatedCluster.touching(next)
                .and(SimulatedCluster.touching(former).negate());

        cluster.runFor(Duration.ofSeconds(13));
        assertWritesWithin(5, former);
    }

    @Test
    void shouldCommitWhenSeveralLeadersHaveFailedToCommitWithFullLog() {
        cluster.config = RaftConfig.newBuilder()
                .setCommitCountToTakeSnapshot(50)
                .setMaxPendingLogEntryCount(20)
                .build();
        Member first = cluster.start();
        first.writeAll("w", 98);
        cluster.runFor(Duration.ofSeconds(1));
        cluster.losing = message -> message.getType() == MessageType.MsgAppResp && message.getIndex() > 99;
        IntStream.range(0, 30).forEach(i -> first.write("pending"));

        for (int term = 2; term <= 5; term++) {
            cluster.runFor(Duration.ofSeconds(1));
            Member former =
                    cluster.members().stream().filter(Member::leads).findAny().orElseThrow();
            // The next leader's first entry reaches all, but it gets no response to that.
            long last = cluster.await(former.node().getReport())
                    .join()
                    .getResult()
                    .getLog()
                    .getLastLogOrSnapshotIndex();
            cluster.losing = message ->
                    (message.getTo() == former.id && message.getType() != MessageType.MsgHeartbeat && former.leads())
                            || (message.getType() == MessageType.MsgAppResp && message.getIndex() > last);
            cluster.followers().forEach(follower -> follower.reportDown(former));
            cluster.runUntil(() -> !former.leads());
        }
        cluster.runFor(Duration.ofSeconds(1));
        cluster.losing = message -> false;

        assertWritesWithin(10, first);
    }
}
