package dev.rafthttp.microraft.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class HeapBudgetTest {
    private final HeapBudget budget = new HeapBudget(64 << 20);

    private HeapBudget.Part started() {
        HeapBudget.Part part = budget.new Part();
        part.onStart();
        return part;
    }

    private static long admittedKib(HeapBudget.Part part) {
        return Stream.generate(() -> part.tryReserve(1 << 10))
                .takeWhile(Objects::nonNull)
                .count();
    }

    @Test
    void shouldLeaveEachGroupItsPartWhenAnotherHasBorrowedEverything() {
        List<HeapBudget.Part> parts = Stream.generate(this::started).limit(4).toList();

        assertThat(parts.stream().map(HeapBudgetTest::admittedKib)).containsExactly(4096L, 1024L, 1024L, 1024L);
    }

    @Test
    void shouldDivideLogAmongRunningReplicas() {
        HeapBudget.Part first = started();
        HeapBudget.Part second = started();
        assertThat(first.logBytes()).isEqualTo(4 << 20);

        second.onTermination();

        assertThat(first.logBytes()).isEqualTo(8 << 20);
    }
}
