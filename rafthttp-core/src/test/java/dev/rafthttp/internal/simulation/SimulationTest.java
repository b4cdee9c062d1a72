package dev.rafthttp.internal.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Seed;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Runs the simulation for a few seconds. {@code -Drafthttp.seed=N} replays one run with debug logging. */
class SimulationTest {

    private static final int SEEDS = 20;
    private static final boolean IS_REPLAY = Seed.or(0) == Seed.or(1);

    @AutoClose
    @SuppressWarnings("unused")
    private final AutoCloseable log = Simulation.watchLog(IS_REPLAY);

    @Test
    void shouldUpholdGuaranteesForAllSeeds() {
        LongStream.range(0, SEEDS).map(Seed::or).distinct().forEach(Simulation::run);
    }

    @Test
    void shouldKeepStreamsAndDetectFailureOverWan() {
        LongStream.range(0, SEEDS / 4).map(Seed::or).distinct().forEach(Simulation::runOverWan);
    }

    @Test
    void shouldReachMemberAtOnceWhenItReturnsFromOutage() {
        LongStream.range(0, SEEDS).map(Seed::or).distinct().forEach(Simulation::runOutage);
    }

    @Test
    void shouldBeDeterministicForSameSeed() {
        long fingerprint = Simulation.run(1).fingerprint();

        assertThat(Simulation.run(2).fingerprint()).isNotEqualTo(fingerprint);
        assertThat(Simulation.run(1).fingerprint()).isEqualTo(fingerprint);
    }
}
