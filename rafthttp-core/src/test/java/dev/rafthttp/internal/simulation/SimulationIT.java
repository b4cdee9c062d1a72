package dev.rafthttp.internal.simulation;

import dev.rafthttp.testkit.Seed;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs many simulations in parallel, and prints how often each scenario occurred. {@code -Dsimulation.seeds} sets the
 * number of runs, and {@code -Drafthttp.seed} sets the first seed.
 */
@Tag("simulation")
class SimulationIT {

    @AutoClose
    @SuppressWarnings("unused")
    private final AutoCloseable log = Simulation.watchLog(false);

    private final Map<String, Long> totals = new ConcurrentSkipListMap<>();

    @Test
    @Timeout(value = 2, unit = TimeUnit.HOURS)
    void shouldUpholdGuaranteesForAllSeeds() {
        long first = Seed.or(0);
        LongStream.range(first, first + Long.getLong("simulation.seeds", 100_000))
                .parallel()
                .forEach(seed -> {
                    add("faults", Simulation.run(seed));
                    if (seed % 20 == 0) {
                        add("WAN", Simulation.runOverWan(seed));
                    }
                });
        totals.forEach((name, total) -> System.out.println("total: " + name + ": " + total));
    }

    private void add(String kind, Simulation.Result run) {
        totals.merge(kind + ", runs", 1L, Long::sum);
        run.seen().forEach((scenario, count) -> totals.merge(kind + ", " + scenario, count, Long::sum));
    }
}
