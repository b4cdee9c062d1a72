package dev.rafthttp.interop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Compares the Raft state that relays infer from traffic with the state that etcd members report. */
@Tag("etcd")
class RaftOnTheWireIT {

    private static final int KILLS = 20;

    @TempDir(factory = InMemoryTempDirFactory.class)
    private Path directory;

    private record View(String leader, long term, long commit) {}

    private static ConditionFactory polling(String description) {
        return await(description)
                .atMost(Duration.ofMinutes(3))
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(100));
    }

    private static JsonObject raft(Relay relay) {
        return relay.status().getAsJsonObject("raft");
    }

    private static List<JsonObject> objects(JsonObject parent, String name) {
        return parent.getAsJsonArray(name).asList().stream()
                .map(JsonElement::getAsJsonObject)
                .toList();
    }

    private static View viewOf(EtcdCluster cluster, EtcdMember member) {
        JsonObject status = cluster.etcdctl(member)
                .json("endpoint", "status")
                .getAsJsonArray()
                .get(0)
                .getAsJsonObject()
                .getAsJsonObject("Status");
        return new View(
                Long.toHexString(Long.parseUnsignedLong(status.get("leader").getAsString())),
                status.get("raftTerm").getAsLong(),
                status.get("raftIndex").getAsLong());
    }

    private static boolean shows(Relay relay, View view) {
        JsonObject raft = raft(relay);
        return raft.has("leader")
                && raft.has("commit")
                && view.equals(new View(
                        raft.get("leader").getAsString(),
                        raft.get("term").getAsLong(),
                        raft.get("commit").getAsLong()));
    }

    /**
     * Prints the detection delays without asserting on them, because they consist mostly of etcdctl startup and polling
     * time.
     */
    @ParameterizedTest
    @EnumSource(names = {"PLAIN_RELAY", "RELAY_EACH"})
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void shouldReportElectionWhenLeaderIsKilled(Topology.Form form) {
        try (EtcdCluster cluster = EtcdCluster.start(EtcdRelease.forTests(), form, directory)) {
            List<Long> delays = new ArrayList<>();
            for (int kill = 0; kill < KILLS; kill++) {
                cluster.etcdctl().run("put", "kills", Integer.toString(kill));
                EtcdMember old = cluster.leader();
                String oldId = cluster.idOf(old);
                List<Relay> relays = new ArrayList<>(cluster.topology().relays());
                if (form == Topology.Form.RELAY_EACH) {
                    // Skip the killed member's relay, which sees no traffic.
                    relays.remove(cluster.members().indexOf(old));
                }
                old.process().kill();

                EtcdMember next = cluster.leaderOtherThan(old);
                Map<View, Long> firstSeen = new HashMap<>();
                View view = polling("relays to report etcd's leader, term and commit index")
                        .ignoreExceptions()
                        .until(() -> viewOf(cluster, next), reported -> {
                            firstSeen.putIfAbsent(reported, System.nanoTime());
                            return !reported.leader().equals(oldId)
                                    && relays.stream().allMatch(relay -> shows(relay, reported));
                        });
                delays.add(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - firstSeen.get(view)));
                relays.forEach(relay -> assertElection(relay, view));
                polling("every relay to report one outage")
                        .untilAsserted(
                                () -> cluster.topology().relays().forEach(relay -> assertOnlyOutage(relay, oldId)));

                old.restart();
                cluster.awaitHealthy();
            }
            System.out.printf(
                    "%s: relays matched etcdctl within %d ms over %d kills: %s%n",
                    form, Collections.max(delays), KILLS, delays);
        }
    }

    private static void assertOnlyOutage(Relay relay, String member) {
        JsonObject raft = raft(relay);
        assertThat(raft.get("unreachable").toString()).isEqualTo("[\"" + member + "\"]");
        assertThat(objects(raft, "outages"))
                .filteredOn(outage -> !outage.has("ended"))
                .extracting(outage -> outage.get("member").getAsString())
                .containsExactly(member);
    }

    private static void assertElection(Relay relay, View view) {
        assertThat(objects(raft(relay), "elections"))
                .filteredOn(election -> election.get("outcome").getAsString().equals("won")
                        && election.get("term").getAsLong() == view.term())
                .singleElement()
                .satisfies(election -> {
                    assertThat(election.get("winner").getAsString()).isEqualTo(view.leader());
                    assertThat(election.has("initiator")).as("%s", election).isTrue();
                });
    }

    /** Returns a numeric field of a follower's status, or -1 if the relay does not report it yet. */
    private static double followerField(Relay relay, String id, String field) {
        return objects(raft(relay), "followers").stream()
                .filter(follower -> follower.get("member").getAsString().equals(id) && follower.has(field))
                .mapToDouble(follower -> follower.get(field).getAsDouble())
                .findAny()
                .orElse(-1);
    }

    @Test
    void shouldReportLagAndFireAlertWhenFollowerIsPaused() throws Exception {
        try (EtcdCluster cluster = EtcdCluster.start(EtcdRelease.forTests(), Topology.Form.PLAIN_RELAY, directory);
                Prometheus prometheus = new Prometheus(
                        List.of(cluster.topology().relays().get(0).node()), directory.resolve("prometheus"))) {
            Relay relay = cluster.topology().relays().get(0);
            EtcdMember leader = cluster.leader();
            EtcdMember paused = cluster.members().stream()
                    .filter(member -> member != leader)
                    .findFirst()
                    .orElseThrow();
            String id = cluster.idOf(paused);
            String alert = "ALERTS{alertname='RafthttpFollowerLags', alertstate='firing', member='%s'}".formatted(id);
            polling("follower to catch up").until(() -> followerField(relay, id, "lagEntries") == 0);

            paused.process().suspend();
            try {
                double entries = 0;
                for (int puts = 0; puts < 3; puts++) {
                    double before = entries;
                    polling("put to succeed")
                            .ignoreExceptions()
                            .until(() -> cluster.etcdctl(leader).run("put", "key", "value"), "OK"::equals);
                    entries = polling("lag to increase")
                            .until(() -> followerField(relay, id, "lagEntries"), lag -> lag > before);
                }
                polling("alert to fire").until(() -> !prometheus.query(alert).isEmpty());
                assertThat(followerField(relay, id, "lagSeconds")).isGreaterThan(5);
                System.out.println(
                        "follower status during the pause: " + raft(relay).get("followers"));
            } finally {
                paused.process().resume();
            }

            polling("lag to return to zero")
                    .until(() ->
                            followerField(relay, id, "lagEntries") == 0 && followerField(relay, id, "lagSeconds") == 0);
            polling("alert to resolve").until(() -> prometheus.query(alert).isEmpty());
        }
    }
}
