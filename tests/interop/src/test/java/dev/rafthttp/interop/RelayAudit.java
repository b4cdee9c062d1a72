package dev.rafthttp.interop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks that the relays of one cluster account for every message. Passes if the cluster has no relays. */
final class RelayAudit {
    private static final Logger LOG = LoggerFactory.getLogger(RelayAudit.class);
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private final EtcdCluster cluster;
    private final Map<String, Long> startupDrops;
    private final long startupStreamTimeouts;

    /**
     * Records the baseline drop counts. Vote requests sent before the other members start are dropped, as they would be
     * without a relay.
     */
    RelayAudit(EtcdCluster cluster) {
        this.cluster = cluster;
        awaitRelayStatus(status -> assertThat(status.flows()).allSatisfy(RelayAudit::assertBalanced));
        startupStreamTimeouts = cluster.streamTimeouts();
        startupDrops = dropped();
        LOG.info("messages dropped during startup: {}", startupDrops);
    }

    /** Must run before the first disruptive scenario. */
    void assertNoDropsSinceStartup() {
        awaitRelayStatus(status -> assertThat(status.flows()).isNotEmpty().allSatisfy(RelayAudit::assertBalanced));
        Map<String, Long> dropped = dropped();
        // Skip this check if a stream has timed out. CPU starvation can cause such timeouts, and in-flight messages are
        // then lost.
        if (cluster.streamTimeouts() == startupStreamTimeouts) {
            assertThat(dropped).isEqualTo(startupDrops);
        }
        LOG.info("dropped messages: {}; relay counters: {}", dropped, relayStatuses());
    }

    void assertInvariants() {

        awaitRelayStatus(status -> {
            assertThat(status.undecodable())
                    .as("decode errors and corrupt streams")
                    .isZero();
            assertThat(status.flows()).allSatisfy(RelayAudit::assertBalanced);
        });
        assertThat(cluster.topology().relays())
                .filteredOn(relay -> relay.process().isAlive())
                .extracting(Relay::safety)
                .allSatisfy(safety -> {
                    assertThat(safety.get("messages").getAsLong()).isPositive();
                    assertThat(safety.get("violations").getAsJsonArray()).isEmpty();
                });
    }

    private static void assertBalanced(String flow, RelayStatus.Flow counts) {
        assertThat(counts.out() + counts.dropped()).as(flow).isEqualTo(counts.in());
    }

    /**
     * Polls the relay status until the assertion holds. Polling is needed because the inbound and outbound counts match
     * only between heartbeats, when no messages are in flight.
     */
    private void awaitRelayStatus(Consumer<RelayStatus> assertion) {
        await("relay counters to balance")
                .atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(30))
                .untilAsserted(() -> assertThat(relayStatuses()).allSatisfy(assertion));
    }

    /** Returns the status of each running relay, or an empty list in a direct topology. */
    private List<RelayStatus> relayStatuses() {
        return cluster.topology().relays().stream()
                .filter(relay -> relay.process().isAlive())
                .map(relay -> RelayStatus.of(relay.status()))
                .toList();
    }

    /** Returns the nonzero drop counts by directed link and message type, summed over all relays. */
    private Map<String, Long> dropped() {
        Map<String, Long> dropped = new TreeMap<>();
        for (RelayStatus status : relayStatuses()) {
            status.flows().forEach((flow, counts) -> dropped.merge(flow, counts.dropped(), Long::sum));
        }
        dropped.values().removeIf(count -> count == 0);
        return dropped;
    }
}
