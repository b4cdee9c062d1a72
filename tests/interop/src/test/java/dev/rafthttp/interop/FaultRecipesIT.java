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
 * Runs the recipes in docs/guides/fault-testing.md against real etcd members. After each recipe, clears the
 * faults and checks that no acknowledged put was lost, all members agree, and no safety property was violated.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("etcd")
class FaultRecipesIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final String RULE = "{\"action\":\"%s\",\"types\":[\"%s\"]%s}";

    private final AcknowledgedWrites written = new AcknowledgedWrites();
    private EtcdRelease release;
    private EtcdCluster cluster;
    private Relay relay;

    @BeforeAll
    void startCluster(@TempDir(factory = InMemoryTempDirFactory.class) Path directory) {
        release = EtcdRelease.forTests();
        cluster = EtcdCluster.start(release, Topology.Form.ONE_RELAY_WITH_FAULTS, directory);
        relay = cluster.topology().relays().get(0);
    }

    @AfterAll
    void stopCluster() {
        if (cluster != null) {
            cluster.close();
        }
    }

    @AfterEach
    void clearFaultsAndAssertInvariants() {
        relay.setFaults();
        cluster.awaitHealthy();
        cluster.assertSameHash();
        Puts.assertRetained(written, cluster.client(cluster.members().get(0)));
        JsonObject safety = relay.safety();
        assertThat(safety.get("messages").getAsLong()).isPositive();
        assertThat(safety.getAsJsonArray("violations")).isEmpty();
    }

    private static String dropFrom(EtcdMember member) {
        return "{\"action\":\"drop\",\"from\":\"" + member.name() + "\"}";
    }

    private static String dropTo(EtcdMember member) {
        return "{\"action\":\"drop\",\"to\":\"" + member.name() + "\"}";
    }

    private List<EtcdMember> others(EtcdMember member) {
        List<EtcdMember> others = new ArrayList<>(cluster.members());
        others.remove(member);
        return others;
    }

    /** The old leader still receives messages from the new leader, so it steps down. */
    @Test
    void shouldElectNewLeaderWhenLeaderMessagesAreDropped() {
        EtcdMember leader = cluster.leader();

        relay.setFaults(dropFrom(leader));

        cluster.leaderOtherThan(leader);
        Puts.complete(cluster, others(leader), written, "not-heard", 100, 64);
    }

    @Test
    void shouldAcceptWritesWhenLeaderIsPartitioned() {
        EtcdMember leader = cluster.leader();

        relay.setFaults(dropFrom(leader), dropTo(leader));

        cluster.leaderOtherThan(leader);
        Puts.complete(cluster, others(leader), written, "cut-off", 100, 64);
    }

    @Test
    void shouldStartElectionWhenHeartbeatsAreDelayed() {
        long term = cluster.term();

        relay.setFaults(RULE.formatted("delay", "MsgHeartbeat", ",\"delay\":\"5s\""));

        await("term greater than " + term).atMost(TIMEOUT).until(() -> cluster.term() > term);
    }

    @Test
    void shouldCatchUpWhenFollowerMissesAppends() {
        EtcdMember follower = cluster.followers().get(0);
        relay.setFaults("{\"action\":\"drop\",\"types\":[\"MsgApp\"],\"to\":\"" + follower.name() + "\"}");

        Puts.complete(cluster, others(follower), written, "missed", 200, 64);

        assertThat(relay.faultsInjected()).isPositive();
    }

    @Test
    void shouldAcceptWritesWhenFollowerIsThrottled() {
        EtcdMember follower = cluster.followers().get(0);
        relay.setFaults("{\"action\":\"throttle\",\"bytesPerSecond\":20000,\"to\":\"" + follower.name() + "\"}");

        Puts.complete(cluster, others(follower), written, "slow", 200, 1_000);

        assertThat(relay.faultsInjected()).isPositive();
    }

    @Test
    void shouldElectLeaderWhenVoteResponsesResume() {
        EtcdMember leader = cluster.leader();
        relay.setFaults(RULE.formatted("drop", "MsgVoteResp", ""));
        leader.process().kill();

        // Wait for several failed elections.
        await("dropped vote messages").atMost(TIMEOUT).until(() -> relay.faultsInjected() >= 3);

        relay.setFaults();
        Puts.complete(cluster, others(leader), written, "votes", 100, 64);
        leader.restart();
    }

    @Test
    void shouldKeepWritesWhenAppendsAreDuplicatedAndReordered() {
        relay.setFaults(
                RULE.formatted("duplicate", "MsgApp", ",\"probability\":0.3"),
                RULE.formatted("reorder", "MsgApp", ",\"probability\":0.3"));

        Puts.complete(cluster, cluster.members(), written, "reordered", 500, 64);

        assertThat(relay.faultsInjected()).isPositive();
    }

    @Test
    void shouldRecoverWhenStreamsAreCutRepeatedly() {
        EtcdMember follower = cluster.followers().get(0);
        relay.setFaults("{\"action\":\"cut\",\"probability\":0.05,\"to\":\"" + follower.name() + "\"}");

        Puts.complete(cluster, others(follower), written, "cut", 300, 64);

        assertThat(relay.faultsInjected()).isPositive();
    }

    /**
     * An isolated follower increments its term, which deposes the leader when the follower rejoins. Pre-vote, the
     * default since etcd 3.5, prevents this.
     */
    @Test
    void shouldRaiseTermWhenFollowerRejoinsWithoutPreVote() {
        EtcdMember follower = cluster.followers().get(0);
        long term = cluster.term();
        String dropRule = "{\"action\":\"drop\",\"types\":[\"%s\"],\"from\":\"" + follower.name() + "\"}";
        boolean hasPreVotes = release.minor() >= 5;

        relay.setFaults(
                dropRule.formatted(hasPreVotes ? "MsgPreVote" : "MsgVote"),
                dropRule.formatted(hasPreVotes ? "MsgVote" : "MsgPreVote"),
                dropFrom(follower),
                dropTo(follower));

        // Wait until the follower has started more than one election.
        await("dropped vote messages").atMost(TIMEOUT).until(() -> relay.hits().get(0) >= 5);
        assertThat(relay.hits().get(1))
                .as("vote requests of the unexpected type")
                .isLessThan(5);
        relay.setFaults();
        if (!hasPreVotes) {
            await("term greater than " + term).atMost(TIMEOUT).until(() -> cluster.term() > term);
        }
    }
}
