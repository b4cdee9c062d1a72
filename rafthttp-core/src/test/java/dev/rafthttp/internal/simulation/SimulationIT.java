package dev.rafthttp.internal.simulation;

import dev.rafthttp.testkit.Seed;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs many simulations in parallel. {@code -Dsimulation.seeds} sets the number of runs, and {@code -Drafthttp.seed}
 * sets the first seed.
 */
@Tag("simulation")
class SimulationIT {

    @AutoClose
    @SuppressWarnings("unused")
    private final AutoCloseable log = Simulation.watchLog(false);

    @Test
    @Timeout(value = 2, unit = TimeUnit.HOURS)
    void shouldUpholdGuaranteesForAllSeeds() {
        long first = Seed.or(0);
        LongStream.range(first, first + Long.getLong("simulation.seeds", 100_000))
                .parallel()
                .forEach(seed -> {
                    Simulation.run(seed);
                    if (seed % 20 == 0) {
                        Simulation.runOverWan(seed);
                    }
                });
    }
}
