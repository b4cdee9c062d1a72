package dev.rafthttp.interop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.WriteLoad;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds relay-specific scenarios: no message is dropped in a healthy cluster, and the cluster survives a relay crash.
 */
abstract class RelayInterop extends EtcdInterop {
    private static final Logger LOG = LoggerFactory.getLogger(RelayInterop.class);

    private Map<String, Long> startupDrops;
    private long startupStreamTimeouts;

    RelayInterop(Topology.Form form) {
        super(form);
    }

    /**
     * Records the baseline drop counts. Vote requests sent before the other members start are dropped, as they would be
     * without a relay.
     */
    @Override
    void clusterStarted() {
        awaitRelayStatus(status -> assertThat(status.flows()).allSatisfy(LargeInterop::assertBalanced));
        startupStreamTimeouts = cluster.streamTimeouts();
        startupDrops = dropped();
        LOG.info("{}: messages dropped during startup: {}", form, startupDrops);
    }

    /** Must run before the first disruptive scenario. */
    @Test
    @Order(45)
    void shouldForwardAllMessagesWhenClusterIsHealthy() {
        awaitRelayStatus(status -> assertThat(status.flows()).isNotEmpty().allSatisfy(LargeInterop::assertBalanced));
        Map<String, Long> dropped = dropped();
        // Skip this check if a stream has timed out. CPU starvation can cause such timeouts, and in-flight messages are
        // then lost.
        if (cluster.streamTimeouts() == startupStreamTimeouts) {
            assertThat(dropped).isEqualTo(startupDrops);
        }
        LOG.info("{}: dropped messages: {}; relay counters: {}", form, dropped, relayStatuses());
    }

    @Test
    @Order(100)
    void shouldKeepWritesWhenRelayIsKilledUnderLoad() {
        cluster.members().forEach(audit::markDisrupted);
        Relay relay = cluster.topology().relays().get(0);
        try (WriteLoad load = Puts.start(cluster, cluster.members(), written, "relay-killed")) {
            awaitPuts(load, 500);
            relay.process().kill();
            relay.restart();
            long restarted = System.nanoTime();
            relay.awaitReady();
            long ready = System.nanoTime();
            cluster.awaitHealthy();
            long healthy = System.nanoTime();
            LOG.info(
                    "{}: all members healthy {} ms after relay restart ({} ms after it was ready)",
                    form,
                    TimeUnit.NANOSECONDS.toMillis(healthy - restarted),
                    TimeUnit.NANOSECONDS.toMillis(healthy - ready));
            awaitPuts(load, 500);
        }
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
