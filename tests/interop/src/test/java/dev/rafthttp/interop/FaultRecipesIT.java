package dev.rafthttp.interop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import dev.rafthttp.testkit.AcknowledgedWrites;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the recipes in docs/guides/testing-with-faults.md against real etcd members. After each recipe, clears the
 * faults and checks that no acknowledged put was lost, all members agree, and no safety property was violated.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("etcd")
class FaultRecipesIT {
    private static final Duration PATIENCE = Duration.ofMinutes(3);
    private static final String EACH = "{\"action\":\"%s\",\"types\":[\"%s\"]%s}";

    private final AcknowledgedWrites written = new AcknowledgedWrites();
    private EtcdRelease release;
    private EtcdCluster cluster;
    private Relay relay;

    @BeforeAll
    void startCluster(@TempDir(factory = MemoryFolder.class) Path folder) {
        release = EtcdRelease.forTests();
        cluster = EtcdCluster.start(release, Topology.Form.ONE_RELAY_WITH_FAULTS, folder);
        relay = cluster.topology().relays().get(0);
    }

    @AfterAll
    void stopCluster() {
        if (cluster != null) {
            cluster.close();
        }
    }

    @AfterEach
    void endTheFaults() {
        relay.makeFaults();
        cluster.awaitHealthy();
        cluster.assertSameHash();
        Puts.assertKept(written, cluster.client(cluster.members().get(0)));
        JsonObject safety = relay.safety();
        assertThat(safety.get("messages").getAsLong()).isPositive();
        assertThat(safety.getAsJsonArray("violations")).isEmpty();
    }

    private static String lostFrom(EtcdMember member) {
        return "{\"action\":\"drop\",\"from\":\"" + member.name() + "\"}";
    }

    private static String lostTo(EtcdMember member) {
        return "{\"action\":\"drop\",\"to\":\"" + member.name() + "\"}";
    }

    private List<EtcdMember> others(EtcdMember member) {
        List<EtcdMember> others = new ArrayList<>(cluster.members());
        others.remove(member);
        return others;
    }

    /** The old leader still receives messages from the new leader, so it steps down. */
    @Test
    void shouldElectAnotherLeaderWhenNobodyHearsTheLeader() {
        EtcdMember leader = cluster.leader();

        relay.makeFaults(lostFrom(leader));

        cluster.leaderOtherThan(leader);
        Puts.complete(cluster, others(leader), written, "not-heard", 100, 64);
    }

    @Test
    void shouldWriteOnWithTheMajorityWhenTheLeaderIsCutOff() {
        EtcdMember leader = cluster.leader();

        relay.makeFaults(lostFrom(leader), lostTo(leader));

        cluster.leaderOtherThan(leader);
        Puts.complete(cluster, others(leader), written, "cut-off", 100, 64);
    }

    @Test
    void shouldHoldElectionsWhenHeartbeatsComeAfterTheElectionTimeout() {
        long term = cluster.term();

        relay.makeFaults(EACH.formatted("delay", "MsgHeartbeat", ",\"delay\":\"5s\""));

        await("a later term than " + term).atMost(PATIENCE).until(() -> cluster.term() > term);
    }

    @Test
    void shouldCatchUpWhenAFollowerMissedAppends() {
        EtcdMember follower = cluster.followers().get(0);
        relay.makeFaults("{\"action\":\"drop\",\"types\":[\"MsgApp\"],\"to\":\"" + follower.name() + "\"}");

        Puts.complete(cluster, others(follower), written, "missed", 200, 64);

        assertThat(relay.faultsMade()).isPositive();
    }

    @Test
    void shouldWriteOnWhenTheWayToAFollowerIsSlow() {
        EtcdMember follower = cluster.followers().get(0);
        relay.makeFaults("{\"action\":\"throttle\",\"bytesPerSecond\":20000,\"to\":\"" + follower.name() + "\"}");

        Puts.complete(cluster, others(follower), written, "slow", 200, 1_000);

        assertThat(relay.faultsMade()).isPositive();
    }

    @Test
    void shouldHaveNoLeaderUntilVotesArriveAgain() {
        EtcdMember leader = cluster.leader();
        relay.makeFaults(EACH.formatted("drop", "MsgVoteResp", ""));
        leader.process().kill();

        // Wait for several failed elections.
        await("votes that are lost").atMost(PATIENCE).until(() -> relay.faultsMade() >= 3);

        relay.makeFaults();
        Puts.complete(cluster, others(leader), written, "votes", 100, 64);
        leader.restart();
    }

    @Test
    void shouldLoseNothingWhenAppendsAreRepeatedAndReordered() {
        relay.makeFaults(
                EACH.formatted("duplicate", "MsgApp", ",\"probability\":0.3"),
                EACH.formatted("reorder", "MsgApp", ",\"probability\":0.3"));

        Puts.complete(cluster, cluster.members(), written, "reordered", 500, 64);

        assertThat(relay.faultsMade()).isPositive();
    }

    @Test
    void shouldRecoverWhenStreamsAreCutAgainAndAgain() {
        EtcdMember follower = cluster.followers().get(0);
        relay.makeFaults("{\"action\":\"cut\",\"probability\":0.05,\"to\":\"" + follower.name() + "\"}");

        Puts.complete(cluster, others(follower), written, "cut", 300, 64);

        assertThat(relay.faultsMade()).isPositive();
    }

    /**
     * An isolated follower increments its term, which deposes the leader when the follower rejoins. Pre-vote, the
     * default since etcd 3.5, prevents this.
     */
    @Test
    void shouldDisturbTheLeaderOnlyWithoutPreVotesWhenAFollowerWasAlone() {
        EtcdMember follower = cluster.followers().get(0);
        long term = cluster.term();
        String lost = "{\"action\":\"drop\",\"types\":[\"%s\"],\"from\":\"" + follower.name() + "\"}";
        boolean hasPreVotes = release.minor() >= 5;

        relay.makeFaults(
                lost.formatted(hasPreVotes ? "MsgPreVote" : "MsgVote"),
                lost.formatted(hasPreVotes ? "MsgVote" : "MsgPreVote"),
                lostFrom(follower),
                lostTo(follower));

        // Wait for more than one election.
        await("votes that are lost").atMost(PATIENCE).until(() -> relay.hits().get(0) >= 5);
        assertThat(relay.hits().get(1)).as("votes of the other kind").isLessThan(5);
        relay.makeFaults();
        if (!hasPreVotes) {
            await("a later term than " + term).atMost(PATIENCE).until(() -> cluster.term() > term);
        }
    }
}
