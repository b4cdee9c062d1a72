package dev.rafthttp.interop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.rafthttp.testkit.AcknowledgedWrites;
import dev.rafthttp.testkit.WriteLoad;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Changes the membership with etcdctl while clients are writing. The relays must discover the changes themselves; the
 * test only gives them the uplink URL of each new member.
 */
@Tag("etcd")
class MembershipIT {
    @TempDir(factory = InMemoryTempDirFactory.class, cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    static Stream<Arguments> clusters() {
        List<String> versions = EtcdRelease.versions();
        String newest = versions.get(versions.size() - 1);
        return Stream.of(
                Arguments.of(versions.get(0), Topology.Form.FOLLOWING_RELAY),
                Arguments.of(versions.get(0), Topology.Form.FOLLOWING_RELAY_EACH),
                Arguments.of(newest, Topology.Form.FOLLOWING_RELAY),
                Arguments.of(newest, Topology.Form.FOLLOWING_RELAY_EACH_TLS));
    }

    @ParameterizedTest
    @MethodSource("clusters")
    void shouldKeepWritesWhenMembershipChangesUnderLoad(String version, Topology.Form form) {
        AcknowledgedWrites written = new AcknowledgedWrites();
        try (EtcdCluster cluster =
                EtcdCluster.start(EtcdRelease.of(version), form, directory, EtcdCluster.STABLE_LEADER_FLAGS)) {
            EtcdMember leaving = cluster.leader();
            List<EtcdMember> remaining = cluster.members().stream()
                    .filter(member -> member != leaving)
                    .toList();
            try (WriteLoad load = Puts.start(cluster, remaining, written, "changing")) {
                EtcdMember added = cluster.addLearner("d");
                awaitRelays(cluster, load, Set.of(added));

                cluster.promote(added);
                awaitRelays(cluster, load, Set.of());

                cluster.changePeerUrl(remaining.get(0));
                awaitRelays(cluster, load, Set.of());

                cluster.remove(leaving);
                assertThat(leaving.process().exitsWithin(ClusterScenarios.TIMEOUT))
                        .as("removed member exited")
                        .isTrue();
                awaitRelays(cluster, load, Set.of());

                // The membership changes so far are not reflected in the relay's command-line options, so the relay
                // must rediscover them after a restart.
                Relay relay = cluster.topology().relays().get(0);
                relay.process().kill();
                relay.restart();
                relay.awaitReady();
                awaitRelays(cluster, load, Set.of());
            }
            cluster.awaitHealthy();
            cluster.assertSameHash();
            Puts.assertRetained(written, cluster.client(cluster.member("d")));
            for (Relay relay : cluster.topology().relays()) {
                assertThat(RelayStatus.of(relay.status()).undecodable()).isZero();
                if (form == Topology.Form.FOLLOWING_RELAY) {
                    assertThat(relay.directory().resolve("members.json"))
                            .as("state file for API changes")
                            .doesNotExist();
                }
            }
            System.out.printf("etcd %s, %s: verified %d acknowledged puts%n", version, form, written.size());
        }
    }

    @Test
    void shouldNameCauseWhenRemovedHostIsProvisionedAgainAsFounder() throws IOException {
        try (EtcdCluster cluster = EtcdCluster.start(
                EtcdRelease.of(EtcdRelease.versions().get(0)),
                Topology.Form.FOLLOWING_RELAY_EACH,
                directory,
                EtcdCluster.STABLE_LEADER_FLAGS)) {
            FollowingTopology topology = (FollowingTopology) cluster.topology();
            EtcdMember removed = cluster.followers().get(0);
            Relay former = topology.relayOf(removed.name());
            cluster.remove(removed);
            removed.close();
            former.close();
            Files.move(former.directory(), directory.resolve("former-relay"));
            Files.move(directory.resolve(removed.name()), directory.resolve("former-member"));

            cluster.addLearner(removed.urls(), "--initial-cluster-token=interop");

            Relay relay = topology.relayOf(removed.name());
            await().atMost(ClusterScenarios.TIMEOUT)
                    .during(Duration.ofSeconds(12))
                    .pollInterval(Duration.ofMillis(500))
                    .untilAsserted(
                            () -> assertThat(relay.status().get("problems").toString())
                                    .contains("--initial-cluster-state existing")
                                    .doesNotContain("PUT"));
        }
    }

    /** Waits until every relay has the current member list and all streams are attached, then waits for more puts. */
    private static void awaitRelays(EtcdCluster cluster, WriteLoad load, Set<EtcdMember> learners) {
        List<String> expected = cluster.members().stream()
                .map(member ->
                        describe(member.name(), "[\"" + member.urls().frontend() + "\"]", learners.contains(member)))
                .toList();
        for (Relay relay : cluster.topology().relays()) {
            await().atMost(ClusterScenarios.TIMEOUT)
                    .pollInterval(Duration.ofMillis(250))
                    .untilAsserted(() -> {
                        JsonObject status = relay.status();
                        assertThat(status.getAsJsonArray("members"))
                                .as(relay::lastWarnings)
                                .map(JsonElement::getAsJsonObject)
                                .map(member -> describe(
                                        member.get("name").getAsString(),
                                        member.get("frontend"),
                                        member.has("learner")))
                                .containsExactlyInAnyOrderElementsOf(expected);
                        assertThat(status.getAsJsonArray("unrouted")).isEmpty();
                        assertThat(relay.detachedStreams())
                                .as(relay::lastWarnings)
                                .isEmpty();
                    });
        }
        load.awaitMore(200, ClusterScenarios.TIMEOUT);
    }

    private static String describe(String name, Object frontends, boolean isLearner) {
        return name + " at " + frontends + (isLearner ? " (learner)" : "");
    }
}
