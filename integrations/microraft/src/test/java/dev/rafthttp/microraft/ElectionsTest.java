package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.microraft.SimulatedCluster.Member;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.ExpectedErrors;
import io.microraft.MembershipChangeMode;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ElectionsTest extends Simulation {
    @ParameterizedTest
    @CsvSource({"3, 0", "3, 40", "3, 150", "4, 2", "5, 0", "5, 40"})
    void shouldReplaceDeadLeaderInFewRoundTripsWheneverFollowersLearnOfIt(int voters, int roundTrip) {
        cluster = new SimulatedCluster(voters);
        cluster.delayMicros = message -> 50 + roundTrip * 500L + cluster.random.nextInt(500);
        cluster.start();
        for (int round = 0; round < 30; round++) {
            Member leader = cluster.leader();
            cluster.runFor(Duration.ofSeconds(3));
            int term = leader.term();
            // Some followers have the longer log.
            cluster.losing = message -> cluster.random.nextBoolean();
            leader.write("w" + round);
            cluster.runFor(Duration.ofNanos(1));
            cluster.losing = message -> false;
            leader.killSilently();
            long lateMillis = roundTrip + 1 + round % 3 * 45L;
            for (Member peer : cluster.members()) {
                cluster.schedule(
                        () -> peer.reportDown(leader),
                        1_000_000 * (roundTrip + 1 + cluster.random.nextLong(lateMillis - roundTrip)));
            }

            Duration outage = cluster.runUntil(
                    () -> cluster.members().stream().anyMatch(member -> member.leads() && member.isCurrent()));

            assertThat(outage).as("round %d", round).isLessThan(Duration.ofMillis(lateMillis + 100 + 7L * roundTrip));
            if (voters == 3) {
                assertThat(cluster.leader().term()).isEqualTo(term + 1);
            }
            cluster.start(leader.id);
        }
    }

    @Test
    void shouldReplaceSuccessorThatDiesBeforeItsFirstHeartbeat() {
        cluster = new SimulatedCluster(5);
        Member leader = cluster.start();
        Member successor = cluster.followers().get(0);
        cluster.losing = message -> message.getFrom() == successor.id && message.getType() == MessageType.MsgHeartbeat;
        leader.node().transferLeadership(successor.endpoint);
        cluster.runUntil(successor::leads);

        successor.kill();

        assertThat(cluster.runUntil(() -> cluster.members().stream().anyMatch(Member::leads)))
                .isLessThan(Duration.ofMillis(100));
    }

    @Test
    void shouldChooseDifferentSuccessorsInDifferentTerms() {
        Member first = cluster.start();
        Set<Long> successors = new HashSet<>();
        for (int round = 0; round < 10; round++) {
            cluster.member(first.id).kill();
            successors.add(cluster.leader().id);
            cluster.start(first.id);
            cluster.await(cluster.leader().node().transferLeadership(first.endpoint));
            cluster.leader();
        }

        assertThat(successors).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldKeepTermAndReadinessOfConnectedMembersWhenMinorityIsMisled(boolean isCutOff) {
        cluster = new SimulatedCluster(5);
        Member leader = cluster.start();
        List<Member> misled = cluster.followers().subList(0, 2);
        int term = leader.term();
        cluster.losing = message -> isCutOff
                && SimulatedCluster.touching(leader).test(message)
                && misled.stream()
                        .anyMatch(member -> SimulatedCluster.touching(member).test(message));

        misled.forEach(follower -> follower.reportDown(leader));

        for (int millis = 0; millis < 5000; millis++) {
            cluster.runFor(Duration.ofMillis(1));
            assertThat(cluster.members())
                    .allMatch(member -> member.term() == term
                            && (member.member.isCaughtUp() || (isCutOff && misled.contains(member))));
        }
    }

    @Test
    void shouldProtectLeaderAgainWhenItAnswersFalseAlarm() {
        Member leader = cluster.start();
        int term = leader.term();

        for (Member follower : cluster.followers()) {
            follower.reportDown(leader);
            cluster.runFor(Duration.ofMillis(30));
        }

        cluster.runFor(Duration.ofSeconds(5));
        assertThat(cluster.leader().term()).isEqualTo(term);
    }

    @Test
    void shouldReplaceLeaderThatHangsAfterTimeout() {
        Member hanging = cluster.start();
        List<Member> others = cluster.followers();

        hanging.setBlocked(true);

        assertThat(cluster.runUntil(() -> others.stream().anyMatch(Member::leads)))
                .isBetween(Duration.ofSeconds(9), Duration.ofSeconds(14));
    }

    @Test
    void shouldElectInOneTermWhenMessagesTakeLongerThanElectionTimeout() {
        setRoundTripMillis(5000);

        assertThat(cluster.start().term()).isOne();
    }

    @Test
    void shouldBackOffWithoutRaisingTermWhenAlone() {
        Member alone = cluster.start(1);

        cluster.runFor(Duration.ofSeconds(60));

        assertThat(alone.term()).isZero();
        assertThat(cluster.sent(MessageType.MsgPreVote)).hasSizeBetween(2 * 12, 2 * 18);
    }

    @Test
    void shouldSendVotesOnlyOnceTheyAreDurable() {
        cluster.syncMicros = 30_000;
        cluster.losing = message -> {
            if (message.getType() == MessageType.MsgVote || message.getType() == MessageType.MsgVoteResp) {
                assertThat(cluster.member(message.getFrom()).store.durableTerm())
                        .isEqualTo(message.getTerm());
            }
            return false;
        };

        assertThat(cluster.start().term()).isOne();
        assertThat(cluster.sent(MessageType.MsgVoteResp)).isNotEmpty();
    }

    @Test
    void shouldNotCountOwnVoteWhenRemovalIsInLog() {
        cluster = new SimulatedCluster(4);
        Member leaving = cluster.start();
        Member supporter = cluster.followers().get(0);
        cluster.losing = message -> true;
        leaving.node().changeMembership(leaving.endpoint, MembershipChangeMode.REMOVE_MEMBER, 0);
        cluster.runFor(Duration.ofMillis(1));
        leaving.kill();
        // Pre-votes reach everybody, but only one of the three remaining voters is asked for its vote.
        cluster.losing = message -> (message.getType() == MessageType.MsgPreVote && message.getFrom() != leaving.id)
                || (message.getType() == MessageType.MsgVote && message.getTo() != supporter.id);

        Member restarted = cluster.start(leaving.id);
        cluster.runUntil(() -> supporter.term() > 2);

        assertThat(restarted.leads()).isFalse();
        assertThat(cluster.sent(MessageType.MsgHeartbeat)).noneMatch(heartbeat -> heartbeat.getTerm() > 1);
    }

    /** The member stays up, as it does for its other groups, so nobody reports it. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @ExpectedErrors("is terminating after a fatal failure")
    void shouldReplaceLeaderAtOnceWhenOnlyItsReplicaStops(boolean hasFailed) {
        Member leader = cluster.start();
        List<Member> others = cluster.followers();
        // The leader's last entries arrive after its resignation.
        cluster.delayMicros = message -> message.getType() == MessageType.MsgApp ? 5000 : 100;
        leader.write("w");
        if (hasFailed) {
            leader.store.afterWrite = method -> {
                if (method.equals("flush")) {
                    throw new IllegalStateException("the disk has failed");
                }
            };
        } else {
            cluster.runFor(Duration.ofMillis(1));
            leader.node().terminate();
        }
        cluster.runUntil(leader::isStopped);

        CompletableFuture<?> write = others.get(0).write("forwarded to the stopped leader");

        assertThat(cluster.runUntil(write::isDone)).isLessThan(Duration.ofMillis(150));
        assertThat(write).isCompleted();
    }
}
