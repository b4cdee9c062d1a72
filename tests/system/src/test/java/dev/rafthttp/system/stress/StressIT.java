package dev.rafthttp.system.stress;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.system.dist.Distribution;
import dev.rafthttp.system.stress.Workload.Shape;
import dev.rafthttp.testkit.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Verifies that heavy traffic neither exhausts the memory of a sidecar or relay nor blocks heartbeats. See {@link
 * StressRun}.
 */
@Tag("stress")
class StressIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private static Path home;

    @BeforeAll
    static void unpack(@TempDir Path directory) throws IOException {
        home = Distribution.unpack(directory);
    }

    /** Runs one short scenario for each {@link Scenario.Topology}. */
    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {2, 3, 8})
    void shouldBoundMemoryInEachTopology(long seed, @TempDir Path directory) {
        StressRun.run(Scenario.of(seed), home, directory);
    }

    @Test
    void shouldDeliverAllEntriesToHealthyPeerWhile255PeersStall(@TempDir Path directory) throws IOException {
        Scenario scenario = Scenario.withFrozenPeers(255, 256);
        try (Cluster cluster = new Cluster(scenario, home, directory)) {
            Subject sidecar = cluster.subject;
            sidecar.process.awaitHealthy(sidecar.api);
            int limit = sidecar.maxMessageBytes();
            cluster.startMembers(limit);
            await().atMost(TIMEOUT).until(cluster::isConnected);
            Message append = new Workload(scenario, limit).append(new Shape(1, 256 << 10, 0));
            List<Link> links = cluster.outbound();
            Link healthy = links.get(0);
            cluster.beginStalls();

            // Each round sends 64 MiB to the stalled peers and 4 MiB to the healthy one. Nothing is retransmitted.
            long index = Member.FIRST_PROBE_INDEX;
            for (int round = 0; round < 32; round++) {
                long first = index;
                List<Envelope> batch = new ArrayList<>();
                for (int i = 1; i < links.size(); i++) {
                    batch.add(links.get(i).address(append, 0, round));
                    if (i % 16 == 0) {
                        batch.add(healthy.address(append, 0, index++));
                    }
                }
                healthy.from().send(batch);
                long end = index;
                await().atMost(TIMEOUT)
                        .untilAsserted(() -> assertThat(LongStream.range(first, end))
                                .as(sidecar::logTail)
                                .allMatch(healthy.to()::hasProbe));
            }

            assertThat(sidecar.get("/metrics"))
                    .as("drops for stalled peers")
                    .containsPattern("reason=\"" + DropReason.MEMORY_LIMIT.label() + "\".*} [1-9]");
            assertThat(sidecar.process.isAlive()).isTrue();
        }
    }

    static LongStream seeds() {
        long first = Seed.or(1);
        return LongStream.range(first, first + Integer.getInteger("stress.seeds", 20));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void shouldBoundMemoryInRandomScenarios(long seed, @TempDir Path directory) {
        StressRun.run(Scenario.of(seed), home, directory);
    }
}
