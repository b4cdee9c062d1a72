package dev.rafthttp.microraft;

import static io.microraft.MembershipChangeMode.ADD_LEARNER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.microraft.SimulatedCluster.Member;
import dev.rafthttp.raftpb.MessageType;
import io.microraft.exception.CannotReplicateException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FoundersTest extends Simulation {
    private static List<MemberEndpoint> founders(long... ids) {
        return LongStream.of(ids).mapToObj(MemberEndpoint::of).toList();
    }

    @Test
    void shouldElectFirstLeaderOnlyWhenAllFoundersRun() {
        cluster.start(1);
        cluster.start(2);
        cluster.runFor(Duration.ofMinutes(1));
        assertThat(cluster.members()).allMatch(member -> member.term() == 0);

        cluster.start(3);

        assertThat(cluster.await(cluster.member(1).write("w"))).isCompleted();
    }

    @Test
    void shouldReplaceFirstLeaderThatDiesBeforeItsFirstEntryArrives() {
        cluster.losing = message -> message.getType() == MessageType.MsgApp;
        LongStream.of(1, 2, 3).forEach(cluster::start);
        cluster.runFor(Duration.ofSeconds(3));
        Member first =
                cluster.members().stream().filter(Member::leads).findAny().orElseThrow();

        first.kill();
        cluster.losing = message -> false;
        cluster.runFor(Duration.ofMinutes(1));

        assertThat(cluster.await(cluster.member(first.id % 3 + 1).write("w"))).isCompleted();
    }

    @Test
    void shouldElectFirstLeaderWithMajorityWhenOptionIsSet() {
        cluster.options = builder -> builder.options().foundsWithMajority = true;
        cluster.start(1);

        assertThat(cluster.await(cluster.start(2).write("w"))).isCompleted();
    }

    @Test
    void shouldNotFoundSecondClusterWhenNewMembersCountThemselvesAsFounders() {
        cluster = new SimulatedCluster(1);
        Member first = cluster.start();
        first.writeAll("a", 1);
        List<Member> mistaken = List.of(cluster.start(2, founders(1, 2, 3)), cluster.start(3, founders(1, 2, 3)));
        assertThat(failureOf(mistaken.get(0).write("new"))).isInstanceOf(CannotReplicateException.class);

        // A part of the log would make them a majority of their founders once the leader is gone.
        mistaken.forEach(
                member -> cluster.await(change(first, member.id, ADD_LEARNER)).join());
        cluster.runFor(Duration.ofSeconds(10));
        first.kill();
        cluster.runFor(Duration.ofMinutes(1));

        assertThat(cluster.sent(MessageType.MsgApp)).isEmpty();
        assertThat(mistaken).allMatch(member -> member.term() == 0 && !member.member.isCaughtUp());
    }

    @Test
    void shouldNotMixHistoriesWhenNewMemberNamesOnlyItself() {
        Member leader = cluster.start();
        leader.writeAll("a", 2);
        Member alone = cluster.start(4, founders(4));
        alone.writeAll("x", 1);

        cluster.await(change(leader, 4, ADD_LEARNER)).join();
        cluster.runFor(Duration.ofSeconds(10));

        assertThat(alone.state.words).containsExactly("x0");
    }

    @Test
    void shouldCatchUpWhenOtherFoundersExcludeTheReplicaOrLeaderSendsNoDigest() {
        Member leader = cluster.start();
        leader.writeAll("w", 1);

        cluster.start(4, founders(1));
        cluster.await(change(leader, 4, ADD_LEARNER)).join();
        assertAllHave(List.of("w0"));

        removeDigests();
        cluster.start(5, founders(1, 2, 3, 5));
        cluster.await(change(leader, 5, ADD_LEARNER)).join();
        assertAllHave(List.of("w0"));
    }

    @Test
    void shouldAcceptSameFoundersInAnyOrder() {
        cluster.start(1, founders(1, 2, 3));
        cluster.start(2, founders(3, 1, 2));
        cluster.start(3, founders(2, 1, 3)).writeAll("w", 1);

        assertAllHave(List.of("w0"));
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 4, 5})
    void shouldCommitWhenFoundersStartInAnyOrderAndCrashAtAnyStep(int voters) {
        for (int messages = 1; messages < 12 * voters; messages++) {
            cluster.close();
            cluster = new SimulatedCluster(voters, messages);
            List<Long> ids =
                    new ArrayList<>(LongStream.rangeClosed(1, voters).boxed().toList());
            Collections.shuffle(ids, cluster.random);
            for (long id : ids) {
                cluster.runFor(Duration.ofMillis(cluster.random.nextInt(3) * cluster.random.nextInt(5000)));
                cluster.sent.clear();
                cluster.start(id);
            }
            int step = messages;
            cluster.runUntil(() -> cluster.sent.size() >= step);

            Collections.shuffle(ids, cluster.random);
            List<Long> crashed = ids.subList(0, 1 + cluster.random.nextInt(voters));
            crashed.forEach(id -> cluster.member(id).kill());
            cluster.runFor(Duration.ofMillis(cluster.random.nextInt(2) * 15_000));
            crashed.forEach(cluster::start);

            cluster.leader().writeAll("w", 1);
            assertAllHave(List.of("w0"));
        }
    }
}
