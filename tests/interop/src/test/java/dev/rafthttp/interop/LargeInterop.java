package dev.rafthttp.interop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.testkit.WriteLoad;
import dev.rafthttp.tls.PeerTls;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/** Scenarios with large values and snapshots. Also checks that the relays account for every message. */
abstract class LargeInterop extends ClusterScenarios {
    /** The number of puts that forces a snapshot. A leader retains only 5,000 entries for slow followers. */
    private static final int PUTS_TO_FORCE_SNAPSHOT = 6_000;

    private static final Pattern CLOSED_FOR_RENEWAL = Pattern.compile("so that the peer redials");
    private static final Pattern DIAL_TIMEOUT =
            Pattern.compile("did not (respond|accept the stream) within|failed to reopen|timed out|(?i:timeout)");

    LargeInterop(Topology.Form form) {
        super(form);
    }

    @Test
    @Order(20)
    void shouldReplicateOneMegabyteValue() {
        for (EtcdMember member : cluster.members()) {
            Puts.complete(cluster, List.of(member), written, "megabyte/" + member.name(), 1, 1 << 20);
        }
    }

    /** Must be the first test to send a snapshot, because etcd suspends log compaction for 30 s after sending one. */
    @Test
    @Order(48)
    void shouldCatchUpWhenFollowerNeedsSnapshot() {
        EtcdMember follower = cluster.followers().get(0);
        List<EtcdMember> others = new ArrayList<>(cluster.members());
        others.remove(follower);
        audit.markDisrupted(follower);
        // The follower has no peers while it restores the snapshot.
        audit.allow("failed to find remote peer in cluster");
        follower.process().kill();
        Puts.complete(cluster, others, written, "snapshot", PUTS_TO_FORCE_SNAPSHOT, 1_000);

        follower.restart();

        cluster.awaitHealthy();
        cluster.assertSameHash();
        assertThat(audit.lines())
                .as("leader sent a snapshot")
                .anyMatch(line -> line.message().equals("sent database snapshot to writer"))
                .as("follower applied the snapshot")
                .anyMatch(line ->
                        line.member().equals(follower.name()) && line.message().equals("applied snapshot"));
    }

    /** Renews the relay certificates under load, and checks that no member marks a peer as inactive. */
    final void renewRelayCertificatesUnderLoad() {
        // etcd logs these warnings even when a stream is closed cleanly or replaced.
        audit.allow("(lost|closed|established) TCP streaming connection");
        int members = cluster.members().size();
        int streams = 2 * members * (members - 1);
        long dialTimeouts = loggedByRelays(DIAL_TIMEOUT);

        try (WriteLoad load = Puts.start(cluster, cluster.members(), written, "renewed")) {
            awaitPuts(load, 100);
            cluster.topology().certificates().renewRelayCertificates();
            await().atMost(TIMEOUT.plus(PeerTls.DEFAULT_RENEWAL))
                    .until(() -> loggedByRelays(CLOSED_FOR_RENEWAL) >= streams);
            await("both ends of every stream to reconnect")
                    .atMost(TIMEOUT)
                    .until(() -> audit.lines().stream()
                                    .filter(line -> line.message().startsWith("established TCP streaming connection"))
                                    .count()
                            >= 2L * streams);
            awaitPuts(load, 100);
        }
        if (loggedByRelays(DIAL_TIMEOUT) > dialTimeouts) {
            // A relay's dial timed out. etcd may already have accepted that stream and will then log it as lost.
            cluster.members().forEach(audit::markDisrupted);
        }
    }

    private long loggedByRelays(Pattern line) {
        return cluster.topology().relays().stream()
                .mapToLong(relay -> relay.logged(line))
                .sum();
    }

    @AfterEach
    void assertRelayInvariants() {
        if (hasFailed()) {
            return;
        }
        awaitRelayStatus(status -> {
            assertThat(status.undecodable())
                    .as("decode errors and corrupt streams")
                    .isZero();
            assertThat(status.flows()).allSatisfy(LargeInterop::assertBalanced);
        });
        assertThat(cluster.topology().relays())
                .filteredOn(relay -> relay.process().isAlive())
                .extracting(Relay::safety)
                .allSatisfy(safety -> {
                    assertThat(safety.get("messages").getAsLong()).isPositive();
                    assertThat(safety.get("violations").getAsJsonArray()).isEmpty();
                });
    }

    static void assertBalanced(String flow, RelayStatus.Flow counts) {
        assertThat(counts.out() + counts.dropped()).as(flow).isEqualTo(counts.in());
    }

    /**
     * Polls the relay status until the assertion holds. Polling is needed because the inbound and outbound counts match
     * only between heartbeats, when no messages are in flight.
     */
    final void awaitRelayStatus(Consumer<RelayStatus> assertion) {
        await("relay counters to balance")
                .atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(30))
                .untilAsserted(() -> assertThat(relayStatuses()).allSatisfy(assertion));
    }

    /** Returns the status of each running relay, or an empty list in a direct topology. */
    final List<RelayStatus> relayStatuses() {
        return cluster.topology().relays().stream()
                .filter(relay -> relay.process().isAlive())
                .map(relay -> RelayStatus.of(relay.status()))
                .toList();
    }
}
