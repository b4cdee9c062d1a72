package dev.rafthttp.system.stress;

import dev.rafthttp.system.dist.Distribution;
import dev.rafthttp.testkit.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** No traffic exhausts the memory of a sidecar or relay, or stops its heartbeats. See {@link StressRun}. */
class StressIT {
    private static Path home;

    @BeforeAll
    static void unpack(@TempDir Path directory) throws IOException {
        home = Distribution.unpack(directory);
    }

    /** One quick seed for each {@link Scenario.Topology}. */
    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {2, 3, 8})
    void shouldBoundMemoryInEachTopology(long seed, @TempDir Path directory) {
        StressRun.run(Scenario.of(seed), home, directory);
    }

    static LongStream seeds() {
        long first = Seed.or(1);
        return LongStream.range(first, first + Integer.getInteger("stress.seeds", 20));
    }

    @Tag("stress")
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void shouldBoundMemoryInRandomScenarios(long seed, @TempDir Path directory) {
        StressRun.run(Scenario.of(seed), home, directory);
    }
}
