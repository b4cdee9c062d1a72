package dev.rafthttp.microraft;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;

/** Runs {@link LinearizabilityTest} with many seeds. {@code -Dservice.firstSeed} and {@code -Dservice.seeds} select them. */
@Tag("simulation")
class LinearizabilityIT extends LinearizabilityTest {
    static IntStream seeds() {
        int first = Integer.getInteger("service.firstSeed", 0);
        return IntStream.range(first, first + Integer.getInteger("service.seeds", 5000));
    }
}
